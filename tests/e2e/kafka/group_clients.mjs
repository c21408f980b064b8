// Members of Kafka's consumer groups, one function for each client, and hand-made requests about
// offsets. A member has `values()`, the records that it has read, and `stop()`, which leaves.
import assert from 'node:assert/strict';
import { Child } from '../lib/child.mjs';
import { until } from '../lib/cluster.mjs';
import { bootstrap, int16, int32, kafkajs, PYTHON, requestFrame, string } from '../lib/kafka.mjs';

// No session ends because the machine is busy.
const SESSION_MS = 120_000;
const BEAT_MS = 300;

const LIBRDKAFKA = {
  'auto.offset.reset': 'earliest',
  'auto.commit.interval.ms': BEAT_MS,
  'heartbeat.interval.ms': BEAT_MS,
  'session.timeout.ms': SESSION_MS,
  'reconnect.backoff.max.ms': 500,
};

function childMember(program, args) {
  const child = new Child(program, args);
  const stop = () => {
    child.kill('SIGTERM');
    return child.ended;
  };
  return { child, stop, values: () => child.out.split('\n').slice(0, -1) };
}

export function kcatMember(cluster, group, topic, settings = {}) {
  const all = Object.entries({ ...LIBRDKAFKA, ...settings });
  const options = all.flatMap(([name, value]) => ['-X', `${name}=${value}`]);
  return childMember('kcat', ['-b', bootstrap(cluster), '-uE', ...options, '-G', group, topic]);
}

/** `script` makes a `consumer`, and a function `poll` that returns values. */
function pythonMember(script) {
  const loop = `
import signal
stopped = []
signal.signal(signal.SIGTERM, lambda *_: stopped.append(True))
while not stopped:
    for value in poll():
        print(value.decode(), flush=True)
consumer.close()`;
  return childMember(PYTHON, ['-c', script + loop]);
}

export function confluentMember(cluster, group, topic) {
  const settings = { ...LIBRDKAFKA, 'bootstrap.servers': bootstrap(cluster), 'group.id': group };
  return pythonMember(`
from confluent_kafka import Consumer
consumer = Consumer(${JSON.stringify(settings)})
consumer.subscribe(['${topic}'])
def poll():
    return [m.value() for m in consumer.consume(100, 0.2) if not m.error()]`);
}

export function kafkaPythonMember(cluster, group, topic) {
  return pythonMember(`
from kafka import KafkaConsumer
consumer = KafkaConsumer('${topic}', bootstrap_servers='${bootstrap(cluster)}'.split(','),
    group_id='${group}', auto_offset_reset='earliest', auto_commit_interval_ms=${BEAT_MS},
    heartbeat_interval_ms=${BEAT_MS}, session_timeout_ms=${SESSION_MS},
    api_version_auto_timeout_ms=${SESSION_MS})
def poll():
    return [m.value for batch in consumer.poll(200).values() for m in batch]`);
}

/** kafkajs looks for another coordinator only when it has used up its retries and starts again. */
export function patientKafkajs(cluster, retries) {
  const retry = { retries, initialRetryTime: 100, maxRetryTime: 500 };
  return kafkajs(cluster, { connectionTimeout: SESSION_MS, requestTimeout: SESSION_MS, retry });
}

export function kafkajsMember(cluster, groupId, topic) {
  const values = [];
  let isStopped = false;
  const consumer = patientKafkajs(cluster, 2).consumer({
    groupId,
    heartbeatInterval: BEAT_MS,
    sessionTimeout: SESSION_MS,
    rebalanceTimeout: 3000, // after a restart, the rebalance waits for its former member
    maxWaitTimeInMs: BEAT_MS,
    retry: { retries: 2, restartOnFailure: async () => !isStopped },
  });
  // It would not repeat a failed automatic commit before the next record.
  const eachMessage = ({ partition, message }) => {
    values.push(String(message.value));
    return consumer.commitOffsets([{ topic, partition, offset: `${Number(message.offset) + 1}` }]);
  };
  const subscribe = async () => {
    await consumer.connect();
    await consumer.subscribe({ topic, fromBeginning: true });
    return true;
  };
  const started = until('a subscription', subscribe, SESSION_MS).then(() =>
    consumer.run({ autoCommit: false, eachMessage }),
  );
  const stop = async () => {
    isStopped = true;
    await started;
    await consumer.disconnect();
  };
  return { values: () => values, stop };
}

// --- Hand-made requests, on a rawConnection ---

export function int64(value) {
  const bytes = Buffer.alloc(8);
  bytes.writeBigInt64BE(BigInt(value));
  return bytes;
}

export const array = (items) => Buffer.concat([int32(items.length), ...items.flat()]);

/** Resolves with a reader of the reply's body. Throws if the connection ends. */
export async function ask(socket, key, version, ...body) {
  socket.write(requestFrame(key, version, 1, ...body));
  const frame = await socket.next();
  assert.ok(frame, 'the connection has ended');
  let at = 4;
  const take = (length) => frame.subarray(at, (at += length));
  const reply = {
    take,
    int16: () => take(2).readInt16BE(),
    int32: () => take(4).readInt32BE(),
    int64: () => Number(take(8).readBigInt64BE()),
    string: () => take(Math.max(reply.int16(), 0)).toString(),
    array: (item) => Array.from({ length: reply.int32() }, item),
  };
  return reply;
}

function partitionsOf(reply, readPartition) {
  const readTopic = () => {
    reply.string();
    return reply.array(() => readPartition(reply.int32()));
  };
  return reply.array(readTopic).flat();
}

/** `offsets`: [{ partition, offset, epoch, metadata }]. Resolves with their error codes. */
export async function commitOffsets(socket, group, topic, offsets) {
  const partitions = offsets.map(({ partition, offset, epoch = -1, metadata = '' }) => [
    int32(partition),
    int64(offset),
    int32(epoch),
    string(metadata),
  ]);
  const topics = array([[string(topic), array(partitions)]]);
  const reply = await ask(socket, 8, 6, string(group), int32(-1), string(''), topics);
  reply.int32();
  return partitionsOf(reply, reply.int16);
}

/** Resolves with { error, offsets }. Without `partitions`, it asks for all that are committed. */
export async function fetchOffsets(socket, group, topic, partitions) {
  const topics = partitions ? array([[string(topic), array(partitions.map(int32))]]) : int32(-1);
  const reply = await ask(socket, 9, 5, string(group), topics);
  reply.int32();
  const offsets = partitionsOf(reply, (partition) => {
    const found = {
      partition,
      offset: reply.int64(),
      epoch: reply.int32(),
      metadata: reply.string(),
    };
    assert.equal(reply.int16(), 0);
    return found;
  });
  return { error: reply.int16(), offsets };
}

/** Resolves with the error codes of the group and of the partition. */
export async function deleteOffset(socket, group, topic, partition) {
  const topics = array([[string(topic), array([int32(partition)])]]);
  const reply = await ask(socket, 47, 0, string(group), topics);
  const error = reply.int16();
  reply.int32();
  return [error, ...partitionsOf(reply, reply.int16)];
}

export async function deleteGroup(socket, group) {
  const reply = await ask(socket, 42, 1, array([string(group)]));
  reply.take(8);
  assert.equal(reply.string(), group);
  return reply.int16();
}

/** Resolves with the error code of a JoinGroup that is refused at once. */
export async function refusedJoin(socket, group) {
  const protocols = array([[string('range'), int32(0)]]);
  const fields = [int32(SESSION_MS), int32(SESSION_MS), string(''), string('consumer'), protocols];
  const reply = await ask(socket, 11, 4, string(group), ...fields);
  reply.int32();
  return reply.int16();
}

/** Resolves with the error code and its message. */
export async function findCoordinator(socket, key, type) {
  const reply = await ask(socket, 10, 2, string(key), int16(type).subarray(1));
  reply.int32();
  return [reply.int16(), reply.string()];
}

/** A short string of a flexible request: a length is one too high, and 0 is null. */
export const compact = (value) => Buffer.from([value.length + 1, ...Buffer.from(value)]);

/** A heartbeat of KIP-848 from the member `m`, which lists no partitions. */
export async function managedBeat(socket, { group, topic, epoch = 0, pattern = '' }) {
  const sender = [Buffer.of(0), compact(group), compact('m'), int32(epoch), Buffer.of(0, 0)];
  const topics = [Buffer.of(2), compact(topic), compact(pattern), Buffer.of(0, 1, 0)];
  const reply = await ask(socket, 68, 1, ...sender, int32(200_000), ...topics);
  reply.take(5);
  return reply.int16();
}
