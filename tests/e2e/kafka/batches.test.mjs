// Producers' timestamps, headers and compression, through both protocols and through everything
// that rewrites or copies a log.
import assert from 'node:assert/strict';
import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import kafka from 'kafkajs';
import { Child } from '../lib/child.mjs';
import { until, weir } from '../lib/cluster.mjs';
import {
  int32,
  kafkajs,
  kcat,
  python,
  rawConnection,
  requestFrame,
  startKafka,
  string,
} from '../lib/kafka.mjs';
import { Backup } from '../lib/restore.mjs';

const CODECS = ['gzip', 'snappy', 'lz4', 'zstd'];
const OLD_MS = 1_000_000_000_000; // far behind the retention
const FUTURE_MS = 4_000_000_000_000;
const PATIENCE_MS = 180_000;
const HEADERS = [
  { key: 'trace', value: '1' },
  { key: 'trace', value: '2' },
  { key: 'none', value: null },
];

/** Each codec gets one batch, whose times are in no order. */
const RECORDS = CODECS.flatMap((codec, i) =>
  [5, 1, 9].map((ms, k) => ({
    partition: 0,
    offset: 3 * i + k,
    time_ms: OLD_MS + 10 * i + ms,
    key: k === 0 ? 'replaced' : `${codec}-${k}`,
    value: codec.repeat(100),
    headers: HEADERS,
  })),
);
/** Uncompressed, it is larger than any batch that a client may send. */
const LARGE = { key: 'large', value: 'x'.repeat(5 << 20) };

let cluster;
before(async () => {
  cluster = await startKafka(['log.topic = kept partitions=1 retain_ms=86400000']);
});
after(() => cluster?.stop());

function create(topic, ...settings) {
  const options = settings.flatMap((setting) => ['--set', setting]);
  return cluster.cli('topic', 'create', topic, '--partitions', '1', ...options);
}

function produceRecords(topic) {
  return python(
    cluster,
    `import json
from confluent_kafka import Producer
records = json.loads('${JSON.stringify(RECORDS)}')
errors = []
for i, codec in enumerate(${JSON.stringify(CODECS)}):
    p = Producer({'bootstrap.servers': BOOTSTRAP, 'compression.type': codec,
                  'enable.idempotence': True, 'batch.num.messages': 3, 'linger.ms': 100000})
    p.list_topics('${topic}')
    for r in records[3 * i:3 * i + 3]:
        p.produce('${topic}', r['value'], r['key'], 0, timestamp=r['time_ms'],
                  headers=[(h['key'], h['value']) for h in r['headers']],
                  on_delivery=lambda error, _: errors.append(error))
    while len(errors) < 3 * i + 3:
        p.poll(0.05)
assert not any(errors), errors`,
  );
}

/** One batch with gzip. It may be stored twice. */
async function send(topic, ...messages) {
  const producer = kafkajs(cluster, { retry: { retries: 20, maxRetryTime: 3000 } }).producer();
  await producer.connect();
  const compression = kafka.CompressionTypes.GZIP;
  await producer.send({ topic, messages, compression }).finally(() => producer.disconnect());
}

async function command(args, input = '') {
  const child = new Child(weir, args, { stdio: 'pipe' });
  child.stdin.on('error', () => {}).end(input);
  const { code } = await child.ended;
  return { code, out: child.out, err: child.err };
}

function produceLine(topic, line, ...options) {
  const config = ['--config', cluster.nodes[0].config];
  return command(['log', 'produce', topic, ...options, ...config], `${line}\n`);
}

const lines = (text) => text.split('\n').filter(Boolean);

function replicaFolder(node, topic) {
  const log = join(node.dir, 'data/log');
  return join(
    log,
    readdirSync(log).find((name) => name.startsWith(topic)),
  );
}

async function consume(from, topic, ...options) {
  const text = await from.cli('log', 'consume', topic, '--json', ...options);
  return lines(text).map((line) => JSON.parse(line));
}

async function kcatLines(topic, format) {
  return lines(await kcat(cluster, ['-C', '-t', topic, '-e', '-q', '-f', `${format}\n`]));
}

test('both kinds of clients read the times and headers of all codecs', async () => {
  await produceRecords('kept');
  assert.deepEqual(await consume(cluster, 'kept'), RECORDS);
  assert.deepEqual(
    await consume(cluster, 'kept', '--group', 'readers', '--count', '3'),
    RECORDS.slice(0, 3),
  );
  assert.deepEqual(
    await kcatLines('kept', '%T %h %s'),
    RECORDS.map((r) => `${r.time_ms} trace=1,trace=2,none=NULL ${r.value}`),
  );
});

test('weir log consume starts at the first record with a late enough timestamp', async () => {
  const from = (ms) => consume(cluster, 'kept', '--from-time', `${OLD_MS + ms}`);
  assert.deepEqual(await from(16), RECORDS.slice(5));
  assert.deepEqual(await from(40), []);
});

test('weir log groups moves a group to the first record with a late enough timestamp', async () => {
  const options = ['--set', `kept=time:${OLD_MS + 16}`, '--timeout', `${PATIENCE_MS}`, '--json'];
  const { partitions } = JSON.parse(await cluster.cli('log', 'groups', 'moved', ...options));
  assert.equal(partitions[0].after, 5);
});

/** ListOffsets of version 1, with one search in partition 0 for each time. Null after an error. */
async function offsetsForTimes(node, topic, times) {
  const ANSWER_BYTES = 22;
  const questions = times.map((ms) => {
    const question = Buffer.alloc(12);
    question.writeBigInt64BE(BigInt(ms), 4);
    return question;
  });
  const head = [int32(-1), int32(1), string(topic), int32(times.length)];
  const socket = await rawConnection(node);
  socket.write(requestFrame(2, 1, 1, ...head, ...questions));
  const answers = (await socket.next()).subarray(-ANSWER_BYTES * times.length);
  socket.destroy();
  if (times.some((_, i) => answers.readInt16BE(ANSWER_BYTES * i + 4) !== 0)) return null;
  return times.map((_, i) => Number(answers.readBigInt64BE(ANSWER_BYTES * i + 14)));
}

test('ListOffsets answers more searches by time than fit into a turn of the loop', async () => {
  const LATEST = -1;
  const times = Array.from({ length: 70 }, (_, i) => (i % 10 === 9 ? LATEST : OLD_MS + i));
  const expected = times.map((ms) =>
    ms === LATEST ? RECORDS.length : RECORDS.findIndex((r) => r.time_ms >= ms),
  );
  let offsets;
  const ask = async () => {
    for (const node of cluster.nodes) offsets ??= await offsetsForTimes(node, 'kept', times);
    return offsets;
  };
  await until('an answer of the leader', ask, PATIENCE_MS);
  assert.deepEqual(offsets, expected);
});

test('weir log produce writes times and headers that Kafka clients read', async () => {
  await create('native');
  const options = ['--time', `${OLD_MS}`, '--header', 'a=b=c', '--header', 'none'];
  const accepted = await produceLine('native', 'given', ...options);
  assert.equal(accepted.code, 0, accepted.err);
  assert.deepEqual(await kcatLines('native', '%T %h %s'), [`${OLD_MS} a=b=c,none=NULL given`]);
  const refused = await produceLine('native', 'early', '--time', `${FUTURE_MS}`);
  assert.notEqual(refused.code, 0);
  assert.match(refused.err, /message\.timestamp\.after\.max\.ms/);
});

test('a topic with append times replaces the times of a compressed batch', async () => {
  await create('stamped', 'message.timestamp.type=LogAppendTime');
  await send('stamped', { value: 'old', timestamp: `${OLD_MS}` });
  const [record] = await consume(cluster, 'stamped');
  assert.ok(record.time_ms > 1.5 * OLD_MS);
  assert.equal((await kcatLines('stamped', '%T %s'))[0], `${record.time_ms} old`);
});

test('a compression bomb is refused as too large', async () => {
  await assert.rejects(send('stamped', { value: Buffer.alloc(17 << 20) }), {
    type: 'MESSAGE_TOO_LARGE',
  });
});

/** Holds however far the replica is compacted. */
function assertState(records) {
  const newest = new Map(records.map((r) => [r.key, r]));
  const kept = RECORDS.filter((r) => r.key !== 'replaced');
  assert.deepEqual(
    kept.map((r) => newest.get(r.key)),
    kept,
  );
  assert.equal(newest.get('replaced').value, 'new');
  assert.ok(newest.get('large').value === LARGE.value);
}

test('compaction reads all codecs, and retention ignores the clocks of clients', async () => {
  await create('future', 'retention.ms=1', `message.timestamp.after.max.ms=${FUTURE_MS}`);
  await send('future', { value: 'future', timestamp: `${FUTURE_MS}` });
  await create('state', 'cleanup.policy=compact', 'segment.ms=1', 'max.compaction.lag.ms=1');
  await produceRecords('state');
  await send('state', { key: 'replaced', value: 'old' }, LARGE, { key: 'replaced', value: 'new' });
  const compacted = async () => {
    await send('state', { key: 'closes', value: 'the segment' });
    const records = await consume(cluster, 'state');
    return records.filter((r) => r.key === 'replaced').length === 1 && records;
  };
  assertState(await until('compaction', compacted, PATIENCE_MS, 2000));
  const isEmpty = async () => (await consume(cluster, 'future')).length === 0;
  await until('retention', isEmpty, PATIENCE_MS, 500);
  assert.deepEqual(await consume(cluster, 'kept'), RECORDS);
});

test('a replica that lost its files gets equal entries again', async () => {
  const node = cluster.nodes[2];
  await node.kill();
  for (const topic of ['kept', 'state']) rmSync(replicaFolder(node, topic), { recursive: true });
  node.start();
  await cluster.ready();
  for (const topic of ['kept', 'state']) {
    const isEqual = async () => {
      return JSON.parse(await cluster.cli('log', 'verify', topic, '--json')).equal;
    };
    await until(`equal replicas of ${topic}`, isEqual, PATIENCE_MS, 500);
  }
});

test('a replica of a running node is not dumped, although it holds no lock', async () => {
  const dump = await command(['log', 'dump', replicaFolder(cluster.nodes[0], 'kept')]);
  assert.notEqual(dump.code, 0);
  assert.match(dump.err, /in use by a node; stop the node first/);
});

/** Stops the node. */
async function assertCopied(to, node) {
  assert.deepEqual(await consume(to, 'kept'), RECORDS);
  assertState(await consume(to, 'state'));
  await node.kill('SIGTERM');
  const { out } = await command(['log', 'dump', replicaFolder(node, 'kept'), '--json']);
  const batches = lines(out)
    .map((line) => JSON.parse(line))
    .filter((entry) => entry.records > 0);
  assert.deepEqual(new Set(batches.map((batch) => batch.compression)), new Set(CODECS));
  assert.ok(batches.every((batch) => batch.time_ms > 1.5 * batch.producer_time_ms));
}

test('a restored backup has the same batches, with both of their times', async () => {
  const backup = await Backup.make(cluster, cluster.dir);
  await backup.pass();
  const restored = await backup.restore({ nodes: 1, direct: 'only the log is read', kafka: true });
  await assertCopied(restored, restored.nodes[0]).finally(() => restored.stop());
});

test('a cluster that is recovered from one disk has them too', async () => {
  const [survivor, ...lost] = cluster.nodes;
  await Promise.all(cluster.nodes.map((node) => node.kill('SIGTERM')));
  for (const node of lost) rmSync(join(node.dir, 'data'), { recursive: true });
  await cluster.cli('cluster', 'recover', '--yes');
  survivor.start();
  await until('the survivor', () => survivor.get('/readyz').then(() => true));
  await assertCopied(cluster, survivor);
});
