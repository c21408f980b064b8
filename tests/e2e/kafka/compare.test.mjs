// `weir topic compare`. A second Weir cluster stands in for Kafka.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { connect, createServer as createTlsServer } from 'node:tls';
import { bootstrap, startKafka } from '../lib/kafka.mjs';
import { LOG_ONLY } from './created_topics.mjs';

const [SAME, FAILED, USAGE, DIFFERENT, UNREACHABLE] = [0, 1, 2, 3, 4];
let old, copy, password;

const cli = (cluster, words) => cluster.cli(...words.split(' '), '--timeout', '100000');
const path = (name) => join(copy.nodes[0].dir, name);

before(async () => {
  old = await startKafka([...LOG_ONLY, 'kafka.login = yes', 'kafka.tls = yes'], { nodes: 1 });
  copy = await startKafka(LOG_ONLY, { nodes: 1 });
  password = (await cli(old, 'access add reader')).trim();
  await cli(old, 'access allow reader all --topic *');
  await cli(old, 'topic create meta+ --set cleanup.policy=compact,delete');
  await cli(copy, 'topic create meta+ --set cleanup.policy=delete,compact');
});
after(() => Promise.all([old?.stop(), copy?.stop()]));

async function compare({ lines = [], args = [], at = bootstrap(old) } = {}) {
  const login = [
    'security.protocol=SASL_SSL',
    'ssl.truststore.type=PEM',
    `ssl.truststore.location=${old.pem('ca')}`,
    'sasl.mechanism=SCRAM-SHA-512',
    `sasl.jaas.config=Module required username="reader" \\\n  password="${password}";`,
  ];
  writeFileSync(path('properties'), [...login, ...lines].join('\n'));
  const options = ['--command-config', path('properties'), '--timeout', '100000', ...args];
  const running = copy.run(copy.nodes[0], 'topic', 'compare', at, ...options);
  const { code = 0, stdout, stderr } = await running.catch((error) => error);
  return { code, text: stdout + stderr };
}

async function expect(status, pattern, options) {
  const { code, text } = await compare(options);
  assert.match(text, pattern);
  assert.equal(code, status, text);
}

async function listen(t, server) {
  t.after(() => server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return `127.0.0.1:${server.address().port}`;
}

test('it logs in with each mechanism', async () => {
  for (const mechanism of ['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512']) {
    await expect(SAME, /topics=1 differences=0/, { lines: [`sasl.mechanism=${mechanism}`] });
  }
  await expect(FAILED, /log-in failed/, { lines: ['sasl.jaas.config=username=reader password=x'] });
  await expect(UNREACHABLE, /security\.protocol/, { lines: ['security.protocol=SSL'] });
  await expect(USAGE, /must be PLAIN/, { lines: ['sasl.mechanism=GSSAPI'] });
});

test('it verifies TLS, and presents a certificate', async (t) => {
  const openssl = (words) =>
    execFileSync('openssl', words.split(' '), { cwd: path('.'), stdio: 'pipe' });
  openssl('req -x509 -newkey rsa:2048 -nodes -subj /CN=localhost -keyout key -out cert');
  openssl('pkcs12 -export -inkey key -in cert -passout pass:secret -out store');
  const [key, cert] = ['key', 'cert'].map((name) => readFileSync(path(name)));
  const server = createTlsServer({ key, cert, ca: cert, requestCert: true }, (socket) => {
    const [host, port] = bootstrap(old).split(':');
    const broker = connect({ port, host, ca: readFileSync(old.pem('ca')) }).on('error', () =>
      socket.destroy(),
    );
    socket.on('error', () => broker.destroy());
    socket.pipe(broker).pipe(socket);
  });
  const number = await listen(t, server);
  const at = number.replace('127.0.0.1', 'SASL_SSL://localhost');
  const tls = [`ssl.ca.location=${path('cert')}`];
  const pem = [
    ...tls,
    `ssl.certificate.location=${path('cert')}`,
    `ssl.key.location=${path('key')}`,
  ];
  const store = [...tls, `ssl.keystore.location=${path('store')}`, 'ssl.keystore.password=secret'];
  for (const lines of [pem, store]) await expect(SAME, /topics=1/, { at, lines });
  await expect(UNREACHABLE, /self.signed/, { at });
  await expect(UNREACHABLE, /certificate/, { at, lines: tls });
  await expect(UNREACHABLE, /subject name/, { at: number, lines: pem });
  await expect(SAME, /topics=1/, {
    at: number,
    lines: [...pem, 'ssl.endpoint.identification.algorithm='],
  });
});

test('it goes on to the next broker', async (t) => {
  const web = createServer((socket) =>
    socket
      .on('error', () => {})
      .resume()
      .end('HTTP/1.1 400'),
  );
  const at = await listen(t, web);
  await expect(FAILED, /not of Kafka's protocol/, { at, lines: ['security.protocol=PLAINTEXT'] });
  await expect(SAME, /topics=1/, { at: `${at},${bootstrap(old)}` });
});

test('it reports differences until they are corrected', async () => {
  await cli(old, 'topic defaults --set log.retention.hours=8760');
  await cli(old, 'topic create users --partitions 2 --set cleanup.policy=compact');
  await cli(old, 'topic create large --set max.message.bytes=9000000');
  await expect(DIFFERENT, /users: Weir lacks this topic/);
  for (const name of ['users', 'large', 'extra']) await cli(copy, `topic create ${name}`);
  const { findings } = JSON.parse((await compare({ args: ['--json'] })).text);
  assert.deepEqual(
    findings.map(({ topic, setting, kind }) => `${topic} ${setting ?? kind}`).sort(),
    [
      'extra note',
      'large max.message.bytes',
      'large retention.ms',
      'meta retention.ms',
      'users cleanup.policy',
      'users partitions',
    ],
  );
  await cli(copy, 'topic defaults --set log.retention.hours=8760');
  await cli(copy, 'topic configure users --partitions 2 --set cleanup.policy=compact');
  await expect(DIFFERENT, /differences=1/);
  await expect(SAME, /topics=3/, { args: ['--ignore', 'max.message.bytes'] });
  await expect(SAME, /topics=2/, { args: ['--exclude', 'l*'] });
  await cli(copy, 'topic configure meta+ --set retention.bytes=-1');
  await expect(SAME, /MirrorMaker resets retention\.bytes/, { args: ['--topic', 'meta'] });
});

test('an incomplete comparison fails', async () => {
  await expect(FAILED, /typo: Kafka lists no such/, { args: ['--topic', 'users,typo'] });
  await expect(FAILED, /incomplete/, { args: ['--exclude', '*'] });
  await cli(old, 'access deny reader all --topic large');
  await expect(FAILED, /large: Kafka's user needs/);
});
