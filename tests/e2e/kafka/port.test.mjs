// The port for Kafka's clients: turning it on, Metadata, bad frames, memory and TLS.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { connect } from 'node:net';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { connect as connectTls } from 'node:tls';
import { until } from '../lib/cluster.mjs';
import { int32, kcat, rawConnection, requestFrame, startKafka, string } from '../lib/kafka.mjs';

const MIB = 1 << 20;
const FETCH = 1;
const METADATA = 3;
const API_VERSIONS = 18;
const UNSUPPORTED_VERSION = 35;
const SHARDS = 2;
const CONFIG = [
  'node.roles = log',
  `log.shards = ${SHARDS}`,
  'log.topic = meta partitions=1',
  'log.topic = deeds partitions=4',
  'kafka.auto_partitions = 3',
];
let cluster;

const portOf = (node, shard) => node.ports.kafka + shard * 1000;

/** What one node answers. */
async function metadata(node, ...args) {
  return JSON.parse(await kcat({ nodes: [node] }, ['-L', '-J', '-m', '60', ...args]));
}

const brokerIds = async (node) => (await metadata(node)).brokers.map((b) => b.id).sort();

async function restart(node, config) {
  await node.kill('SIGTERM');
  cluster.rewrite(node, config);
  node.start();
  await until(`${node.name} healthy`, () => node.healthy());
}

async function heldBytes(node) {
  const metrics = await (await node.get('/metrics')).text();
  return Number(/^weir_kafka_memory_bytes\{shard="0"\} (\d+)$/m.exec(metrics)[1]);
}

const untilLogged = (node, pattern) =>
  until(`${pattern} in the log`, () => pattern.test(node.logTail(2000)));

async function assertServes(node) {
  const socket = await rawConnection(node);
  socket.write(requestFrame(API_VERSIONS, 0, 7));
  assert.equal((await socket.next()).readInt32BE(), 7);
  socket.destroy();
}

before(async () => {
  cluster = await startKafka(CONFIG, { kafka: false, shards: SHARDS });
});
after(() => cluster?.stop());

test('the port is off, until the nodes get an address one by one', async () => {
  await assert.rejects(once(connect(cluster.nodes[0].ports.kafka, '127.0.0.1'), 'connect'), {
    code: 'ECONNREFUSED',
  });
  cluster.kafka = true;
  for (const node of cluster.nodes) await restart(node, cluster.extraConfig);
  const expected = cluster.nodes.flatMap((node) =>
    [0, 1].map((shard) => ({ id: node.id * 16 + shard, name: `127.0.0.1:${portOf(node, shard)}` })),
  );
  for (const node of cluster.nodes) {
    await until('six brokers', async () => (await brokerIds(node)).length === expected.length);
  }
  const { brokers } = await until('six brokers', async () => {
    const answer = await metadata(cluster.nodes[0]);
    return answer.brokers.length === expected.length && answer;
  });
  assert.deepEqual(
    brokers.sort((a, b) => a.id - b.id),
    expected,
  );
});

test("Metadata has the partitions of all shards, and hides most of Weir's topics", async () => {
  const { topics } = await until('all leaders', async () => {
    const answer = await metadata(cluster.nodes[1]);
    return answer.topics[0].partitions.every((p) => p.leader > 0 && p.isrs.length === 3) && answer;
  });
  assert.deepEqual(
    topics.map((t) => t.topic),
    ['deeds', 'chat', 'lifecycle', 'ledger'],
  );
  assert.deepEqual([...new Set(topics[0].partitions.map((p) => p.leader % 16))].sort(), [0, 1]);
  for (const { leader, replicas } of topics[0].partitions) {
    assert.deepEqual(
      replicas.map((r) => r.id).sort(),
      [16, 32, 48].map((id) => id + (leader % 16)),
    );
  }
  assert.match((await metadata(cluster.nodes[1], '-t', 'meta')).topics[0].error, /authorization/i);
});

test('asking for a topic creates it, unless its name is invalid or belongs to Weir', async () => {
  const asked = async (name) => (await metadata(cluster.nodes[2], '-t', name)).topics[0];
  await until('the new topic', async () => (await asked('fresh')).partitions.length === 3);
  assert.match((await asked('two words')).error, /Invalid topic/);
  assert.match((await asked('weir.mine')).error, /authorization/);
});

test('a newer client learns the versions, and replies keep their order', async () => {
  const socket = await rawConnection(cluster.nodes[0]);
  const creation = requestFrame(METADATA, 1, 1, int32(1), string('slow'));
  socket.write(
    Buffer.concat([creation, requestFrame(API_VERSIONS, 99, 2), requestFrame(API_VERSIONS, 0, 3)]),
  );
  const replies = [await socket.next(), await socket.next(), await socket.next()];
  assert.deepEqual(
    replies.map((reply) => reply.readInt32BE()),
    [1, 2, 3],
  );
  assert.equal(replies[1].readInt16BE(4), UNSUPPORTED_VERSION);
  assert.deepEqual(replies[1].subarray(6), replies[2].subarray(6));
  socket.destroy();
});

test('a malformed or oversized frame closes only its connection', async () => {
  const [node] = cluster.nodes;
  const manyAnswers = Buffer.concat(Array(400_000).fill(string('deeds')));
  const frames = {
    empty: int32(0),
    'negative size': int32(-1),
    'too large': int32(32 * MIB + 1),
    HTTP: Buffer.from('GET / HTTP/1.1\r\n\r\n'),
    'unknown request': requestFrame(999, 0, 1),
    'unknown version': requestFrame(METADATA, 99, 1),
    'more elements than bytes': requestFrame(METADATA, 1, 1, int32(0x7fffffff)),
    'cut-off string': requestFrame(METADATA, 1, 1, int32(1), string('deeds').subarray(0, 4)),
    'oversized reply': requestFrame(METADATA, 1, 1, int32(400_000), manyAnswers),
  };
  for (const [what, frame] of Object.entries(frames)) {
    const socket = await rawConnection(node);
    socket.write(frame);
    assert.equal(await socket.next(), null, what);
  }
  assert.match(node.logTail(500), /kafka_connection_closed/);
  await assertServes(node);
});

test('incomplete frames take only the share of an address, until they stall', async () => {
  const [node] = cluster.nodes;
  const sockets = [];
  for (let i = 0; i < 30; i++) {
    const socket = await rawConnection(node);
    socket.write(Buffer.concat([int32(32 * MIB), Buffer.alloc(1000)]));
    sockets.push(socket);
  }
  await until('memory in use', async () => (await heldBytes(node)) >= 64 * MIB);
  await assertServes(node);
  const other = await rawConnection(node, '127.0.0.2');
  const invalidNames = Array(1000).fill(string('?'.repeat(200)));
  other.write(requestFrame(METADATA, 1, 7, int32(1000), ...invalidNames));
  assert.equal((await other.next()).readInt32BE(), 7);
  other.destroy();
  assert.ok((await heldBytes(node)) <= 97 * MIB);
  await untilLogged(node, /kafka_connection_closed.*has stalled/);
  for (const socket of sockets) socket.destroy();
  await until('the memory is free', async () => (await heldBytes(node)) === 0);
});

test('a fetch stops counting towards min_bytes when it has read a full answer', async () => {
  const size = MIB / 2;
  await kcat(cluster, ['-P', '-t', 'deeds', '-p', '0'], `${'x'.repeat(size)}\n`);
  // Only one byte counts for each mention of the partition, so min_bytes is never reached.
  const partition = Buffer.concat([int32(0), Buffer.alloc(8), int32(1)]);
  const limits = [int32(-1), int32(300_000), int32(MIB), int32(MIB), Buffer.alloc(1)];
  const topics = [int32(1), string('deeds'), int32(100), ...Array(100).fill(partition)];
  await until('the batch from the leader', async () => {
    const { leader } = (await metadata(cluster.nodes[0], '-t', 'deeds')).topics[0].partitions[0];
    const node = cluster.nodes.find(({ id }) => id === leader >> 4);
    if (!node) return false;
    const socket = await rawConnection({ ports: { kafka: portOf(node, leader % 16) } });
    socket.write(requestFrame(FETCH, 4, 1, ...limits, ...topics));
    const reply = await socket.next();
    socket.destroy();
    return reply.length > size;
  });
});

test('a killed node leaves the list of brokers, and its partitions get other leaders', async () => {
  await cluster.nodes[2].kill();
  await until('leaders on the other nodes', async () => {
    const { brokers, topics } = await metadata(cluster.nodes[0]);
    const isServed = (p) => brokers.some((b) => b.id === p.leader) && p.isrs.length === 2;
    return brokers.length === 4 && topics.every((t) => t.partitions.every(isServed));
  });
});

test("shards use the cluster's certificate, until that of HTTPS names their host", async () => {
  const node = cluster.nodes[2];
  await restart(node, cluster.extraConfig.replace('kafka.tls = no', ''));
  const at = (name) => join(node.dir, 'data/https', name);
  const nameAt = async (shard) => {
    const socket = connectTls({
      host: '127.0.0.1',
      port: portOf(node, shard),
      rejectUnauthorized: false,
    });
    await once(socket, 'secureConnect');
    const name = socket.getPeerCertificate().subject.CN;
    socket.destroy();
    return name;
  };
  const trusting = ['-X', 'security.protocol=ssl', '-X', `ssl.ca.location=${cluster.pem('ca')}`];
  assert.ok((await metadata(node, ...trusting)).topics.some((t) => t.topic === 'deeds'));

  // Each shard logs at most one failure a second.
  await until('a warning of a client without TLS', async () => {
    const plain = await rawConnection(node);
    plain.write(requestFrame(API_VERSIONS, 0, 1));
    assert.equal(await plain.next(), null);
    return /kafka_handshake_failed.*does not use TLS/.test(node.logTail(2000));
  });
  await until('a warning of a client that distrusts the certificate', async () => {
    await assert.rejects(kcat({ nodes: [node] }, ['-L', '-m', '1', '-X', 'security.protocol=ssl']));
    return /kafka_handshake_failed.*refuses the certificate/.test(node.logTail(2000));
  });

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
      '/CN=renewed',
      '-addext',
      'subjectAltName=IP:127.0.0.1',
      '-keyout',
      at('cert.key'),
      '-out',
      at('cert.pem'),
    ],
    { stdio: 'ignore' },
  );
  node.process.kill('SIGHUP');
  for (let shard = 0; shard < SHARDS; shard++) {
    await until('the new certificate', async () => (await nameAt(shard)) === 'renewed');
  }
});
