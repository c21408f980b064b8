// Users of the log on both protocols: log-ins, rights and quotas. The tests run in the order of
// this file.
import assert from 'node:assert/strict';
import { createHash, createHmac, pbkdf2Sync } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { connect } from 'node:tls';
import { Child } from '../lib/child.mjs';
import { until, weir } from '../lib/cluster.mjs';
import {
  bootstrap,
  int16,
  int32,
  kafkajs,
  kcat,
  python,
  rawConnection,
  requestFrame,
  startKafka,
  string,
} from '../lib/kafka.mjs';

const CONFIG = [
  'kafka.tls = yes',
  'kafka.login = yes',
  'log.shards = 2',
  'log.topic = notes partitions=1',
  'log.topic = theirs partitions=1',
  'log.topic = chat partitions=1',
  'log.topic = lifecycle partitions=1',
  'log.topic = ledger partitions=1',
  'log.topic = groups partitions=2',
];
const MECHANISMS = ['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512'];
const GZIP = 1;
const PATIENT = ['--timeout', '120000'];
const REFUSED = /name or password is wrong/;
const ACL = { any: 1, topic: 2, allow: 3, read: 3, literal: 3, prefixed: 4, match: 2 };

const passwords = {};
let cluster, ca;
let isTls = true;

const access = (words) => cluster.cli('access', ...words.split(' '), ...PATIENT);

async function addUser(name, ...rights) {
  passwords[name] = (await access(`add ${name}`)).trim();
  for (const right of rights) await access(`allow ${name} ${right}`);
}

before(async () => {
  cluster = await startKafka(CONFIG, { shards: 2 });
  ca = cluster.pem('ca');
  await addUser('app', 'read,write --topic notes --group app.*');
  await addUser('root', 'all --topic * --group * --cluster');
});
after(() => cluster?.stop());

// --- Clients ---

const settings = (user, mechanism = 'SCRAM-SHA-256', password = passwords[user]) => ({
  'security.protocol': isTls ? 'SASL_SSL' : 'SASL_PLAINTEXT',
  'ssl.ca.location': ca,
  'sasl.mechanism': mechanism,
  'sasl.username': user,
  'sasl.password': password,
});
const asFlags = (given) => [
  ...['-m', '170'], // seconds to wait for metadata
  ...Object.entries(given).flatMap((pair) => ['-X', pair.join('=')]),
];
const kcatAs = (user, words, input) =>
  kcat(cluster, [...asFlags(settings(user)), ...words.split(' ')], input);
const startKcat = (given, words) =>
  new Child('kcat', ['-b', bootstrap(cluster), ...asFlags(given), ...words.split(' ')]);

/** Runs until it reports this, since librdkafka retries without end. */
async function assertKcatReports(given, pattern) {
  const child = startKcat(given, '-L');
  await until(`kcat to report ${pattern}`, () => pattern.test(child.err)).finally(() =>
    child.kill(),
  );
  assert.equal(child.out, '');
}

const confluentAs = (user, script) =>
  python(
    cluster,
    `import confluent_kafka as ck, confluent_kafka.admin as admin
SETTINGS = {'bootstrap.servers': BOOTSTRAP, **${JSON.stringify(settings(user, 'SCRAM-SHA-512'))}}
${script}`,
  );

async function kafkajsAs(t, user, role, mechanism = 'scram-sha-256') {
  const sasl = { mechanism, username: user, password: passwords[user] };
  const limits = { connectionTimeout: 60_000, authenticationTimeout: 60_000 };
  const ssl = isTls && { ca: readFileSync(ca) };
  const client = kafkajs(cluster, { ssl, sasl, ...limits })[role]();
  t.after(() => client.disconnect());
  await client.connect();
  return client;
}

/** A command on a machine without the secret, a configuration or a certificate. */
function startNative(user, words, input = '') {
  const brokers = cluster.nodes.map((node) => `127.0.0.1:${node.ports.broker}`).join();
  const args = [...words.split(' '), '--brokers', brokers, '--tls', ca, '--login', user];
  const env = { ...process.env, WEIR_PASSWORD: passwords[user] ?? 'none' };
  const patience = words.includes('--timeout') ? [] : PATIENT;
  const child = new Child(weir, [...args, ...patience], { stdio: 'pipe', env });
  child.stdin.on('error', () => {}).end(input);
  return child;
}

async function native(...args) {
  const child = startNative(...args);
  if ((await child.ended).code !== 0) throw new Error(child.err + child.out);
  return child.out;
}

// --- Logging in ---

test('each client logs in over TLS, with each mechanism', async (t) => {
  for (const mechanism of MECHANISMS) {
    await kcat(cluster, [...asFlags(settings('app', mechanism)), '-P', '-t', 'notes'], 'kcat\n');
    const producer = await kafkajsAs(t, 'app', 'producer', mechanism.toLowerCase());
    await producer.send({ topic: 'notes', messages: [{ value: 'kafkajs' }] });
    await producer.disconnect();
  }
  const read = await confluentAs(
    'app',
    `import kafka
for mechanism in ${JSON.stringify(MECHANISMS)}:
    producer = kafka.KafkaProducer(
        bootstrap_servers=BOOTSTRAP, security_protocol='SASL_SSL', ssl_cafile='${ca}',
        sasl_mechanism=mechanism, sasl_plain_username='app', api_version=(2, 5), retries=100,
        sasl_plain_password=SETTINGS['sasl.password'])
    producer.send('notes', b'python').get()
    producer.close()
producer = ck.Producer({**SETTINGS, 'enable.idempotence': True})
producer.produce('notes', b'confluent')
producer.flush()
consumer = ck.Consumer({**SETTINGS, 'group.id': 'app.python', 'auto.offset.reset': 'earliest'})
consumer.subscribe(['notes'])
value = None
while value != b'confluent':
    message = consumer.poll()
    if not message.error():
        value = message.value()
        print(value.decode())
consumer.close()`,
  );
  const writers = new Set(read.trim().split('\n'));
  assert.deepEqual([...writers], ['kcat', 'kafkajs', 'python', 'confluent']);
});

test("the port keeps the cluster's certificate after a reload", async () => {
  const [node] = cluster.nodes;
  node.process.kill('SIGHUP');
  await until('the reload', () => node.logTail(5000).includes('tls_reloaded links=http'));
  assert.doesNotMatch(node.logTail(5000), /kafka_certificate_unsuitable/);
});

test('a wrong password and an unknown user get the same answer', async () => {
  await assertKcatReports(settings('app', 'PLAIN', 'wrong'), REFUSED);
  await assertKcatReports(settings('nobody', 'SCRAM-SHA-512', 'wrong'), REFUSED);
  await assert.rejects(native('nobody', 'log topics'), REFUSED);
});

test("a user runs Weir's commands without the secret or a certificate", async () => {
  await native('app', 'log produce notes', 'native\n');
  assert.match(await native('app', 'log consume notes --group app.native'), /^kcat\n.*native\n$/s);
  assert.match(await native('app', 'log groups app.native'), /^notes-0 .* lag 0 /m);
  assert.match(await native('app', 'log topics'), /^notes .*\n$/);
  await assert.rejects(native('app', 'log produce theirs', 'x\n'), /no right on it/);
  await assert.rejects(native('app', 'log consume notes --group other'), /lacks the right/);
  await assert.rejects(native('app', 'access allow app all --cluster'), /right alter on cluster/);
  await assert.rejects(native('app', 'topic delete notes --yes'), /right delete on topic notes/);
});

test('the right alter is enough to add partitions', async () => {
  await native('root', 'topic create grown');
  await access('allow app alter --topic grown');
  assert.match(await native('app', 'topic configure grown --partitions 2'), /partitions=2/);
  assert.match(await native('root', 'topic configure grown --partitions 2'), /partitions=2/);
  await assert.rejects(native('root', 'topic configure grown --partitions 1'), /can only grow/);
  await access('revoke app alter --topic grown');
  await native('root', 'topic delete grown --yes');
});

test('the cluster secret is refused on a connection without a certificate', async (t) => {
  const broker = { host: '127.0.0.1', port: cluster.nodes[0].ports.broker, ca: readFileSync(ca) };
  const tunnel = createServer((plain) => {
    const encrypted = connect(broker).on('error', () => plain.destroy());
    plain.on('error', () => encrypted.destroy());
    plain.pipe(encrypted).pipe(plain);
  });
  await once(tunnel.listen(0, '127.0.0.1'), 'listening');
  t.after(() => tunnel.close());
  const secret = cluster.clientOptions().slice(0, 2);
  const address = `127.0.0.1:${tunnel.address().port}`;
  const child = new Child(weir, ['log', 'topics', '--brokers', address, ...secret, ...PATIENT]);
  assert.equal((await child.ended).code, 1);
  assert.match(child.err, /the cluster secret needs a certificate/);
});

// --- Rights ---

const topicsOf = async (user) =>
  JSON.parse(await kcatAs(user, '-L -J'))
    .topics.map(({ topic }) => topic)
    .sort();

test('a user sees and uses only the topics and groups that its rights name', async () => {
  assert.deepEqual(await topicsOf('app'), ['notes']);
  await assert.rejects(kcatAs('app', '-P -t theirs', 'x\n'), /Topic authorization failed/);
  await assert.rejects(kcatAs('app', '-C -t theirs -e'), /Topic authorization failed/);
  await assert.rejects(
    kcatAs('app', '-G other notes -e'),
    /no right to this group|Group authorization/,
  );
});

test("Weir's topics need their own right to be read, and can't be changed", async () => {
  await cluster.channel('river');
  assert.deepEqual(await topicsOf('root'), ['notes', 'theirs']);
  await assert.rejects(access('allow root write --topic chat'), /users can only read it/);
  await assert.rejects(
    access('allow root read --topic weir.snapshots'),
    /needs the cluster secret/,
  );
  await access('allow root read --topic chat --topic lifecycle --topic ledger');
  const visible = ['chat', 'ledger', 'lifecycle', 'notes', 'theirs'];
  assert.deepEqual(await topicsOf('root'), visible);
  for (const list of ['log topics', 'topic list --json']) {
    const text = await native('root', list);
    assert.ok(visible.every((name) => text.includes(name)));
    assert.doesNotMatch(text, /meta|private|accounts|groups|snapshots/);
  }
  assert.match(await kcatAs('root', '-C -t lifecycle -c 1 -f %o'), /^\d+$/);
  await native('root', 'log consume ledger');
  await assert.rejects(kcatAs('root', '-P -t chat', 'x\n'), /Topic authorization failed/);
  await assert.rejects(kcatAs('root', '-C -t private -e'), /Topic authorization failed/);
  await assert.rejects(native('root', 'log produce chat', 'x\n'), /not authorised/);
  await assert.rejects(native('root', 'log consume meta'), /no right on it/);
  const codes = await confluentAs(
    'root',
    `client = admin.AdminClient(SETTINGS)
for futures in [
    client.delete_topics(['chat', 'accounts']),
    client.create_partitions([admin.NewPartitions('ledger', 9)]),
    client.alter_configs([admin.ConfigResource('topic', 'chat', {'retention.ms': '1'})]),
    client.describe_configs([admin.ConfigResource('topic', 'private')]),
    client.create_topics([admin.NewTopic('weir.mine', 1)]),
]:
    for future in futures.values():
        print(future.exception().args[0].name())`,
  );
  assert.equal(codes, 'TOPIC_AUTHORIZATION_FAILED\n'.repeat(6));
});

test('a removed right or user stops consumers that are connected', async () => {
  await addUser('guest');
  for (const removal of ['revoke guest read', 'remove guest']) {
    await access('allow guest read,describe --topic notes');
    const readers = [
      startKcat(settings('guest'), '-C -t notes -u'),
      startNative('guest', 'log consume notes --follow'),
    ];
    await until('records', () => readers.every(({ out }) => out.includes('native')));
    await access(removal);
    await native('app', 'log produce notes', `after ${removal}\n`);
    // The answer to its waiting fetch or the closed connections end kcat, whichever comes first.
    const isStopped = ({ process: { exitCode }, err }) => exitCode === 1 || REFUSED.test(err);
    await until('the error of kcat', () => isStopped(readers[0])).catch(() =>
      assert.fail(readers[0].err),
    );
    await until('the error of weir', () => /right|removed|password/.test(readers[1].err));
    for (const reader of readers) {
      reader.kill();
      assert.ok(!reader.out.includes(`after ${removal}`));
    }
  }
});

test("Kafka's ACL requests and `weir access` show the same rules", async (t) => {
  const acl = {
    resourceType: ACL.topic,
    resourceName: 'the',
    resourcePatternType: ACL.prefixed,
    principal: 'User:app',
    host: '*',
    operation: ACL.read,
    permissionType: ACL.allow,
  };
  const [root, app] = [await kafkajsAs(t, 'root', 'admin'), await kafkajsAs(t, 'app', 'admin')];
  const isUnauthorized = { type: 'CLUSTER_AUTHORIZATION_FAILED' };
  await assert.rejects(app.createAcls({ acl: [acl] }), isUnauthorized);
  await assert.rejects(app.describeAcls(acl), isUnauthorized);
  await assert.rejects(app.deleteAcls({ filters: [acl] }), isUnauthorized);
  const invalid = [{ ...acl, principal: 'Group:app' }, acl];
  await assert.rejects(root.createAcls({ acl: invalid }), { type: 'INVALID_REQUEST' });
  const isListed = async () => /^allow app read --topic the\*$/m.test(await access('list app'));
  await until('the rule', isListed);

  const matching = { ...acl, resourceName: 'theirs', resourcePatternType: ACL.match };
  const { resources } = await root.describeAcls(matching);
  const names = resources.map(({ resourceName, acls }) => [resourceName, acls[0].principal]);
  assert.deepEqual(names, [['the', 'User:app']]);
  const { filterResponses } = await root.deleteAcls({
    filters: [{ ...acl, principal: 'User:' }, { ...acl, resourceName: '' }, matching],
  });
  const counts = filterResponses.map(({ matchingAcls }) => matchingAcls.length);
  assert.deepEqual(counts, [0, 0, 1]);
  await until('the removal', async () => !(await isListed()));
});

// --- Quotas ---

/** Each node counts by itself, so some attempts pass. One that ends for another reason, such as a
 * slow machine, gives the next one more time. */
function untilHeldBack(user, words, pattern, input) {
  let timeoutMs = 1500;
  const isHeldBack = () =>
    native(user, `${words} --timeout ${timeoutMs}`, input).then(
      () => false,
      (error) => {
        timeoutMs *= 2;
        return pattern.test(error.message);
      },
    );
  return until(`${words} to be held back`, isHeldBack, 240_000);
}

test('a user over the quota is throttled on both protocols, until it is lifted', async (t) => {
  await addUser('slow', 'read,write --topic theirs');
  await access('quota slow --produce 1');
  const large = 'x'.repeat(10_000);
  const throttled = await confluentAs(
    'slow',
    `times = []
producer = ck.Producer({**SETTINGS, 'throttle_cb': lambda e: times.append(e.throttle_time)})
producer.produce('theirs', b'${large}')
while not times:
    producer.poll(0.05)
print(times[0] > 0)`,
  );
  assert.equal(throttled, 'True\n');
  await untilHeldBack('slow', 'log produce theirs --json', /"acked": ?0/, `${large}\n`);
  // Its requests wait on a paused connection, which the client does not give up.
  const lines = join(cluster.dir, 'lines');
  writeFileSync(lines, 'first\nsecond\n');
  const patient = { ...settings('slow'), 'batch.num.messages': 1, 'socket.timeout.ms': 300_000 };
  const held = startKcat(patient, `-P -t theirs -d protocol -l ${lines}`);
  t.after(() => held.kill());
  await until('the first request', () => held.err.includes('Sent ProduceRequest'));
  await access('quota slow --produce none');
  assert.equal((await held.ended).code, 0);
  await access('quota slow --fetch 1');
  await native('slow', 'log produce theirs', 'free\n');
  await untilHeldBack('slow', 'log consume theirs', /no answer within/);
  await access('quota slow --fetch none');
  assert.match(await native('slow', 'log consume theirs'), /^free$/m);
});

// --- Without TLS ---

const short = (bytes) => Buffer.concat([Buffer.of(bytes.length + 1), Buffer.from(bytes)]);

/** Sends a request, and returns the response's body. */
async function ask(socket, key, version, ...body) {
  socket.write(requestFrame(key, version, 1, ...body));
  return (await socket.next())?.subarray(4);
}

test('users survive a restart, and without TLS only SCRAM is offered', async () => {
  await Promise.all(cluster.nodes.map((node) => node.kill()));
  for (const node of cluster.nodes) {
    const text = readFileSync(node.config, 'utf8').replace('kafka.tls = yes', 'kafka.tls = no');
    const isOpen = node === cluster.nodes[2];
    writeFileSync(node.config, isOpen ? text.replace('login = yes', 'login = no') : text);
    node.start();
  }
  isTls = false;
  await cluster.settled();
  assert.match(await kcatAs('app', '-C -t notes -c 1'), /^kcat\n$/);
  await assertKcatReports(
    settings('app', 'PLAIN'),
    /mechanisms: SCRAM-SHA-256,SCRAM-SHA-512\b(?!,)/,
  );
});

test('requests before the log-in and wrong tokens close the connection', async () => {
  const [node] = cluster.nodes;
  assert.equal(await ask(await rawConnection(node), 3, 1, int32(-1)), undefined);
  for (const [hasHandshake, code] of [
    [false, 34],
    [true, 58],
  ]) {
    const socket = await rawConnection(node);
    if (hasHandshake) await ask(socket, 17, 1, string('SCRAM-SHA-256'));
    assert.equal((await ask(socket, 36, 0, int32(3), Buffer.from('n,,'))).readInt16BE(), code);
    assert.equal(await socket.next(), null);
  }
});

const saltedPasswords = new Map();

/** A socket that has logged in with SCRAM. Undefined: the node has closed it instead. */
async function logIn(t, user, port) {
  const socket = await rawConnection({ ports: { kafka: port } });
  t.after(() => socket.destroy());
  const exchange = (text) => ask(socket, 36, 0, int32(text.length), Buffer.from(text));
  const hmac = (key, text) => createHmac('sha256', key).update(text).digest();
  await ask(socket, 17, 1, string('SCRAM-SHA-256'));
  const first = `n=${user},r=0123456789abcdef`;
  const challenge = /r=.*/s.exec(await exchange(`n,,${first}`))[0];
  const [, nonce, salt, rounds] = /^r=(.*),s=(.*),i=(\d+)$/.exec(challenge);
  if (!saltedPasswords.has(salt)) {
    const bytes = Buffer.from(salt, 'base64');
    saltedPasswords.set(salt, pbkdf2Sync(passwords[user], bytes, Number(rounds), 32, 'sha256'));
  }
  const key = hmac(saltedPasswords.get(salt), 'Client Key');
  const last = `c=biws,r=${nonce}`;
  const signature = hmac(
    createHash('sha256').update(key).digest(),
    [first, challenge, last].join(),
  );
  const proof = key.map((byte, i) => byte ^ signature[i]).toString('base64');
  const reply = await exchange(`${last},p=${proof}`);
  assert.equal(reply?.readInt16BE() ?? 0, 0);
  return reply && socket;
}

test('a new connection waits for the quota, which also counts hashes', async (t) => {
  const [node] = cluster.nodes;
  const ports = [node.ports.kafka, node.ports.kafka + 1000];
  // They name no topic, so that the leaders don't matter. Each gives the reply's throttle time.
  const produce = async (socket) =>
    (await ask(socket, 0, 3, int16(-1), int16(-1), int32(60_000), int32(0))).readInt32BE(4);
  const fetch = async (socket) =>
    (await ask(socket, 1, 4, int32(-1), Buffer.alloc(13), int32(0))).readInt32BE();

  await addUser('eager', 'read --topic theirs', 'describe --cluster');
  await access('quota eager --produce 1 --fetch 1');
  const first = await logIn(t, 'eager', ports[0]);
  const longId = string('x'.repeat(10_000));
  assert.ok((await ask(first, 0, 3, longId, int16(-1), int32(1), int32(0))).readInt32BE(4) > 0);
  await untilHeldBack('eager', 'log verify theirs', new RegExp(`${node.name}\\b.*over the quota`));
  const waiting = [produce(first), produce(await logIn(t, 'eager', ports[0]))];
  for (const port of ports) waiting.push(fetch(await logIn(t, 'eager', port)));
  await access('quota eager --produce none --fetch none');
  assert.deepEqual(await Promise.all(waiting), [0, 0, 0, 0]);
});

test('a hash is charged with the bytes that it decompresses', async (t) => {
  const sets = ['cleanup.policy=compact', 'segment.ms=100'].flatMap((set) => ['--set', set]);
  await cluster.cli('topic', 'create', 'dense', '--partitions', '1', ...sets, ...PATIENT);
  const messages = ['old', Buffer.alloc(12 << 20)].map((value) => ({ key: 'k', value }));
  const producer = await kafkajsAs(t, 'root', 'producer');
  await producer.send({ topic: 'dense', messages, compression: GZIP });
  await until('compaction', async () => (await kcatAs('root', '-C -e -t dense -f %o')) === '1');
  await until('equal replicas', () => cluster.cli('log', 'verify', 'dense'));
  await addUser('checker', 'read --topic dense', 'describe --cluster');
  await access('quota checker --fetch 200000'); // far above the stored bytes
  await untilHeldBack('checker', 'log verify dense', /over the quota/);
  await access('quota checker --fetch none');
});

test('moving replicas and listing resources need rights on the cluster', async (t) => {
  const DENIED = 31;
  const move = [Buffer.of(0), int32(60_000), Buffer.of(2), short('dense'), Buffer.of(2), int32(0)];
  move.push(Buffer.of(4), ...[48, 32, 16].map(int32), Buffer.of(0, 0, 0));
  await addUser('mover', 'all --topic dense', 'describe --cluster');
  const socket = await logIn(t, 'mover', cluster.nodes[0].ports.kafka);
  const reassign = () => ask(socket, 45, 0, ...move);
  const list = () => ask(socket, 74, 1, Buffer.of(0, 1, 0));
  const codeOf = (reply) => reply.readInt16BE(5);
  for (const reply of [await reassign(), await list()]) {
    assert.equal(codeOf(reply), DENIED);
    assert.ok(!reply.includes('dense'));
  }
  await access('allow mover describe-configs --cluster');
  await until('the list', async () => (await list()).includes('dense'));
  assert.ok(!(await list()).includes('theirs'));
  assert.equal(codeOf(await reassign()), DENIED);
  await access('allow mover alter --cluster');
  await until('the move', async () => codeOf(await reassign()) === 0);
});

test("a user's connections are limited, and leave room for others", async (t) => {
  const port = cluster.nodes[0].ports.kafka;
  await addUser('many');
  const sockets = [];
  const logInMany = () => logIn(t, 'many', port);
  while (sockets.length < 1024) {
    sockets.push(...(await Promise.all(Array.from({ length: 16 }, logInMany))));
  }
  assert.ok(sockets.every(Boolean));
  assert.equal(await logInMany(), undefined);
  assert.ok(await logIn(t, 'app', port));
  sockets[0].destroy();
  await until('room for a connection', logInMany);
});

test("Kafka's requests set and show passwords and quotas", async (t) => {
  const socket = await rawConnection(cluster.nodes[2]);
  t.after(() => socket.destroy());
  const [noTags, none, one] = [0, 1, 2].map((byte) => Buffer.of(byte));
  const sha512 = Buffer.of(2);
  const salted = pbkdf2Sync('made, by=Kafka', 'salt', 8192, 64, 'sha512');
  const alter = async (...lists) => {
    const reply = await ask(socket, 51, 0, noTags, ...lists, noTags);
    return reply.readInt16BE(reply.indexOf('java') + 4);
  };
  const upsertion = (iterations) =>
    Buffer.concat([short('java'), sha512, int32(iterations), short('salt'), short(salted), noTags]);
  const deletion = Buffer.concat([short('java'), sha512, noTags]);
  assert.equal(await alter(one, deletion, none), 91);
  assert.equal(await alter(none, one, upsertion(10)), 93);
  assert.equal(await alter(none, one, upsertion(8192)), 0);
  const described = await ask(socket, 50, 0, noTags, one, short('java'), noTags, noTags);
  assert.ok(described.includes(Buffer.concat([one, sha512, int32(8192)])));

  const rate = Buffer.alloc(8);
  rate.writeDoubleBE(5e6);
  const entity = Buffer.concat([int32(1), string('user'), string('java')]);
  const value = Buffer.concat([int32(1), string('consumer_byte_rate'), rate]);
  const altered = await ask(socket, 49, 0, int32(1), entity, value, Buffer.of(0, 0));
  assert.deepEqual(altered.subarray(8), Buffer.concat([int16(0), int16(-1), entity]));
  const quotas = await ask(socket, 48, 0, int32(0), Buffer.of(0));
  assert.deepEqual(quotas.subarray(8), Buffer.concat([int32(1), entity, value]));

  await access('allow java describe --cluster');
  const file = join(cluster.dir, 'password');
  writeFileSync(file, '\ufeffmade, by=Kafka\r\n');
  const listed = await native('java', `access list java --password-file ${file}`);
  assert.match(listed, /^user +java --fetch 5000000$/m);
  assert.equal(await alter(one, deletion, none), 0);
});
