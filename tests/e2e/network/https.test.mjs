// HTTPS with HTTP/1.1 and HTTP/2, chat over TLS, RTMPS, certificates, redirects and trusted proxies.
import assert from 'node:assert/strict';
import { execFile, execFileSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { get as getPlain } from 'node:http';
import { connect as http2 } from 'node:http2';
import { Agent, get } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { connect } from 'node:tls';
import { promisify } from 'node:util';
import { Chat } from '../lib/chat.mjs';
import { Cluster, until, weir } from '../lib/cluster.mjs';
import { publish } from '../lib/stream.mjs';

const run = promisify(execFile);
let cluster, channel, stream;

before(async () => {
  cluster = await Cluster.start(
    ['https.redirect = yes', 'https.hsts_days = 30', 'http.trusted_proxies = 127.0.0.1'].join('\n'),
    undefined,
    3,
    { https: true, direct: 'its subject is the HTTPS of the nodes themselves' },
  );
  channel = await cluster.channel('alice');
  stream = publish(`${cluster.nodes[0].rtmps}/${channel.key}`);
  await until('a playlist', async () =>
    /EXTM3U/.test(await curl('-f', `${cluster.nodes[1].https}/hls/alice/master.m3u8`)),
  );
});
after(async () => {
  await stream?.stop();
  await cluster?.stop();
});

/** With curl, which speaks both versions. */
async function curl(...args) {
  const { stdout } = await run('curl', ['-sS', '-k', '--max-time', '60', ...args], {
    encoding: 'buffer',
    maxBuffer: 1 << 28,
  });
  return stdout;
}

test('playlists, media, page and API are the same over every protocol', async () => {
  const [node] = cluster.nodes;
  const segment = await until(
    'a segment',
    async () =>
      String(await curl(`${node.https}/hls/alice/source.m3u8`)).match(
        /^[^#\s]*seg-[^\s]*m4s/m,
      )?.[0],
  );
  assert.match(String(await curl(`${node.https}/hls/alice/source.m3u8`)), /#EXTM3U/);
  for (const path of [`/hls/alice/${segment}`, '/alice', '/api/channels/alice']) {
    // Links in the page have the port of the request.
    const get = async (...args) =>
      (await curl(...args)).toString('latin1').replaceAll(/127\.0\.0\.1(:|%3A)\d+/gi, 'host');
    const plain = () => get('-H', 'X-Forwarded-Proto: https', node.http + path);
    assert.ok((await plain()).length > 100, path);
    // The broadcast's first picture and its viewers change the page between two requests.
    for (const how of [['--http1.1'], ['--http2'], ['--tls-max', '1.2']]) {
      await until(
        `equal ${path} ${how}`,
        async () => (await get(...how, node.https + path)) === (await plain()),
      );
    }
  }
  assert.equal(
    String(await curl('-o', '/dev/null', '-w', '%{http_version}', `${node.https}/`)),
    '2',
  );
});

test('an HTTP/2 connection carries waiting, large, wrong and refused requests at once', async () => {
  const [node] = cluster.nodes;
  const session = http2(node.https, { rejectUnauthorized: false });
  const ask = (headers, body) =>
    new Promise((done, fail) => {
      const stream = session.request(headers);
      const parts = [];
      let answer;
      stream.on('response', (h) => (answer = h));
      stream.on('data', (d) => parts.push(d));
      stream.on('end', () =>
        done({ status: answer[':status'], headers: answer, body: String(Buffer.concat(parts)) }),
      );
      stream.on('error', fail);
      stream.end(body);
    });
  const last = String(await curl(`${node.https}/hls/alice/source.m3u8`));
  const msn = Number(last.match(/MEDIA-SEQUENCE:(\d+)/)[1]) + last.match(/#EXTINF/g).length + 1;
  const waiting = ask({ ':path': `/hls/alice/source.m3u8?_HLS_msn=${msn}` });
  const all = await Promise.all([
    ...Array.from({ length: 50 }, () => ask({ ':path': '/alice' })),
    ask({ ':path': '/hls/nobody/source.m3u8' }),
    ask({ ':path': '/api/channels/alice', ':method': 'PATCH' }, 'x'),
    ask({ ':path': '/api/admin/users', ':method': 'POST' }, JSON.stringify({ name: 'bob' })),
    ask(
      { ':path': '/api/admin/users', ':method': 'POST', 'x-weir-secret': cluster.secret },
      JSON.stringify({ name: 'bob' }),
    ),
    ask(
      { ':path': '/api/admin/users', ':method': 'POST', 'x-weir-secret': cluster.secret },
      'x'.repeat(100_000),
    ),
    ask({ ':path': '/api/channels/alice', cookie: 'a=1' }),
  ]);
  assert.deepEqual(
    all.slice(0, 50).map((a) => a.status),
    Array(50).fill(200),
  );
  assert.deepEqual(
    all.slice(50).map((a) => a.status),
    [404, 405, 401, 201, 413, 200],
  );
  assert.match(all[0].headers['strict-transport-security'], /max-age=2592000/);
  assert.match((await waiting).body, new RegExp(`#EXT-X-MEDIA-SEQUENCE`));
  session.close();
});

test('chat works over TLS, also with a large history', async () => {
  const open = (node, more) =>
    Chat.open(node.wss, { room: 'alice', tls: { rejectUnauthorized: false }, ...more });
  const readers = [await open(cluster.nodes[2]), await open(cluster.nodes[0])];
  const texts = Array.from({ length: 10 }, (_, i) => `${i} ${'x'.repeat(400)}`);
  for (const text of texts) {
    // a user may write once a second
    const { token } = await cluster.user(`writer${text[0]}`);
    const writer = await open(cluster.nodes[1], { token });
    assert.equal((await writer.send(text)).type, 'ack');
    await writer.close();
  }
  for (const reader of readers) {
    await reader.wait((m) => m.text === texts.at(-1));
    assert.deepEqual(
      reader.events().map((m) => m.text),
      texts,
    );
    await reader.close();
  }
  const late = await open(cluster.nodes[0], { history: 10 });
  const { items } = await late.wait((m) => m.type === 'history');
  assert.deepEqual(
    items.map((m) => m.text),
    texts,
  );
  await late.close();
});

test('plain requests are redirected, except those of machines', async () => {
  const [node] = cluster.nodes;
  const to = async (path) => {
    const answer = await fetch(node.http + path, { redirect: 'manual' });
    return [answer.status, answer.headers.get('location')];
  };
  assert.deepEqual(await to('/alice?a=%20b&c'), [308, `${node.https}/alice?a=%20b&c`]);
  assert.deepEqual(await to('/a%20b'), [308, `${node.https}/a%20b`]);
  assert.deepEqual(await to('/healthz'), [200, null]);
  assert.deepEqual(await to('/chat'), [308, `${node.https}/chat`]);
  assert.equal(
    (
      await fetch(`${node.http}/alice`, {
        headers: { 'X-Forwarded-Proto': 'https' },
        redirect: 'manual',
      })
    ).status,
    200,
  );
});

test('a long Host or path is redirected completely, or refused', async () => {
  const [node] = cluster.nodes;
  const to = (host, path) =>
    new Promise((done, fail) => {
      const options = {
        host: '127.0.0.1',
        port: node.ports.http,
        path,
        headers: { host },
        agent: false,
      };
      getPlain(options, (answer) => done([answer.resume().statusCode, answer.headers.location])).on(
        'error',
        fail,
      );
    });
  const longest = 'a'.repeat(255);
  const origin = `https://${longest}:${node.ports.https}`;
  for (const length of [9100, 8980, 16_000, 256]) {
    assert.deepEqual(await to('a'.repeat(length), '/alice'), [400, undefined]);
    assert.deepEqual(await to(`[${'a'.repeat(length)}`, '/alice'), [400, undefined]);
  }
  assert.deepEqual(await to('[::1]:80', '/alice'), [
    308,
    `https://[::1]:${node.ports.https}/alice`,
  ]);
  assert.deepEqual(await to(`${longest}:80`, `/?${'q'.repeat(8100)}`), [
    308,
    `${origin}/?${'q'.repeat(8100)}`,
  ]);
  assert.deepEqual(await to(longest, `/${'^'.repeat(4000)}`), [
    308,
    `${origin}/${'%5E'.repeat(4000)}`,
  ]);
  assert.deepEqual(await to(longest, `/${'^'.repeat(8100)}`), [414, undefined]);
  assert.ok(await node.healthy());
});

test('weir chat works with a configuration and with an https address', async () => {
  const [node] = cluster.nodes;
  const chat = (...args) =>
    run(weir, ['chat', 'alice', '--bans', '--token', channel.owner.token, ...args], {
      timeout: 120_000,
    });
  const ways = [
    ['--config', node.config],
    ['--http', `127.0.0.1:${node.ports.http}`, ...cluster.clientOptions().slice(0, 2)], // as without tls.*
    ['--http', `127.0.0.1:${node.ports.internal}`, ...cluster.clientOptions()],
    ['--node', node.https, '--ca', join(node.dir, 'data/https/self-signed.pem')],
  ];
  for (const way of ways)
    assert.equal((await chat(...way)).stdout, 'no user is banned from alice\n', way.join(' '));
  await assert.rejects(chat('--node', node.https), {
    code: 1,
    stderr: /TLS handshake failed.*--ca/,
  });
  await assert.rejects(chat('--node', node.http), { code: 1, stderr: /redirects to HTTPS/ });
});

const serial = (port) =>
  new Promise((done, fail) => {
    const socket = connect({ port, host: '127.0.0.1', rejectUnauthorized: false }, () => {
      done(socket.getPeerCertificate().serialNumber);
      socket.destroy();
    });
    socket.on('error', fail);
  });

test('a changed certificate is used without a restart, and a broken one is not', async () => {
  const [, node] = cluster.nodes;
  const { port } = new URL(node.https);
  const before = await serial(port);
  const agent = new Agent({ keepAlive: true, rejectUnauthorized: false });
  const ask = () =>
    new Promise((done, fail) =>
      get(`${node.https}/healthz`, { agent }, (r) =>
        r.resume().on('end', () => done(r.statusCode)),
      ).on('error', fail),
    );
  assert.equal(await ask(), 200);
  const made = mkdtempSync(join(tmpdir(), 'weir-cert-'));
  execFileSync(
    'openssl',
    [
      'req',
      '-x509',
      '-newkey',
      'ec',
      '-pkeyopt',
      'ec_paramgen_curve:P-256',
      '-nodes',
      '-days',
      '2',
      '-subj',
      '/CN=new',
      '-keyout',
      join(made, 'key'),
      '-out',
      join(made, 'cert'),
    ],
    { stdio: 'ignore' },
  );
  const at = (name) => join(node.dir, 'data/https', name);
  copyFileSync(join(made, 'key'), at('cert.key'));
  copyFileSync(join(made, 'cert'), at('cert.pem'));
  const after = await until('the new certificate', async () => {
    const now = await serial(port);
    return now !== before && now;
  });
  assert.equal(await ask(), 200); // the old connection
  copyFileSync(at('self-signed.key'), at('cert.key'));
  node.process.kill('SIGHUP');
  await until('a complaint', () => node.logTail(50).includes('https_certificate_failed'));
  assert.equal(await serial(port), after);
  agent.destroy();
  rmSync(made, { recursive: true });
});

test('a node with a damaged certificate starts with the self-signed one', async () => {
  const [, node] = cluster.nodes;
  const port = Number(new URL(node.https).port);
  const at = (name) => join(node.dir, 'data/https', name);
  await node.kill('SIGTERM');
  writeFileSync(at('cert.pem'), Buffer.alloc(512));
  const earlier = readFileSync(node.log).length;
  node.start();
  await until('the node is ready', () => node.get('/readyz'));
  const standIn = new X509Certificate(readFileSync(at('self-signed.pem')));
  assert.equal(await serial(port), standIn.serialNumber);
  assert.match(String(readFileSync(node.log).subarray(earlier)), /certificate_failed.*cert\.pem/);
  assert.equal(await node.metric('weir_disk_damage_total{files="log"}'), 1);
});

test('the GOAWAY of a stopping node names the last stream that it has begun', async () => {
  const [node] = cluster.nodes;
  const session = http2(node.https, { rejectUnauthorized: false }).on('error', () => {});
  const goaway = new Promise((done) => session.once('goaway', (_code, last) => done(last)));
  const post = () =>
    session
      .request({ ':path': '/api/login', ':method': 'POST' })
      .on('error', () => {})
      .resume();
  const playlist = String(await curl(`${node.https}/hls/alice/source.m3u8`));
  const msn =
    Number(playlist.match(/MEDIA-SEQUENCE:(\d+)/)[1]) + playlist.match(/#EXTINF/g).length + 1;
  session
    .request({ ':path': `/hls/alice/source.m3u8?_HLS_msn=${msn}` })
    .on('error', () => {})
    .resume();
  const later = post();
  await new Promise((done) => later.end('{}').on('close', done));
  await node.kill('SIGTERM');
  assert.equal(await goaway, later.id);
  session.destroy();
});
