// A transactional producer and a reader whose every request is up to the test.
import assert from 'node:assert/strict';
import Decoder from 'kafkajs/src/protocol/decoder.js';
import encodeRecord from 'kafkajs/src/protocol/recordBatch/record/v0/index.js';
import decodeBatch from 'kafkajs/src/protocol/recordBatch/v0/decoder.js';
import batchFormat from 'kafkajs/src/protocol/recordBatch/v0/index.js';
import { LOG_ONLY } from '../kafka/created_topics.mjs';
import { until } from '../lib/cluster.mjs';
import { kcat, startKafka } from '../lib/kafka.mjs';
import { ask, connectTo } from './wire.mjs';

export const ERROR = {
  unknownTopic: 3,
  noCoordinator: 15,
  notEnoughReplicas: 19,
  illegalGeneration: 22,
  unknownMember: 25,
  topicRight: 29,
  groupRight: 30,
  invalidRequest: 42,
  sequence: 45,
  epoch: 47,
  state: 48,
  mapping: 49,
  timeout: 50,
  idRight: 53,
  notAttempted: 55,
  invalidRecord: 87,
  unstable: 88,
  fenced: 90,
  idNotFound: 105,
  abortable: 120,
  invalidPattern: 128,
};
const RETRIED = [5, 6, 7, 14, 15, 16, 19, 20, 51];
export const [GROUP, TRANSACTION] = [0, 1];
const BROKERS_PER_NODE = 16;

/** The versions that each kind of client sends. */
export const OLDEST = { name: 'oldest', init: 0, add: 0, produce: 3, offsets: 0, end: 0 };
export const ONE_EPOCH = { name: 'one-epoch', init: 4, add: 3, produce: 11, offsets: 4, end: 4 };
export const KIP_890 = { name: 'kip-890', init: 4, produce: 12, offsets: 5, end: 5 };

export async function features(node) {
  const socket = await connectTo(node.ports.kafka);
  const answer = await ask(socket, 'ApiVersions', 4).finally(() => socket.destroy());
  return Object.fromEntries(
    answer.finalized_features?.map((f) => [f.name, f.max_version_level]) ?? [],
  );
}

export async function untilTransactions(cluster) {
  for (const node of cluster.nodes) {
    await until('transactions', async () => (await features(node))['transaction.version'] === 2);
  }
}

/** Three nodes with only the log. */
export function startLog(lines = [], { shards = 1, ...options } = {}) {
  return startKafka([...LOG_ONLY, `log.shards = ${shards}`, ...lines], { shards, ...options });
}

export async function createTopic(cluster, name, partitions = 1, settings = []) {
  const options = settings.flatMap((setting) => ['--set', setting]);
  await cluster.cli('topic', 'create', name, '--partitions', `${partitions}`, ...options);
  return name;
}

/** The sorted values that librdkafka reads until the end of all partitions. */
export async function valuesOf(cluster, topic, isolation = 'read_committed') {
  const settings = ['-X', `isolation.level=${isolation}`, '-X', 'fetch.wait.max.ms=20'];
  const text = await kcat(cluster, ['-C', '-e', '-t', topic, ...settings]);
  return text.split('\n').filter(Boolean).sort();
}

/** Each request has a new connection. It is repeated after the errors that clients retry. */
export class Client {
  constructor(cluster) {
    this.cluster = cluster;
  }

  async once(port, ...request) {
    const socket = await connectTo(port);
    return ask(socket, ...request).finally(() => socket.destroy());
  }

  anyBroker() {
    return { port: this.cluster.nodes.find((node) => !node.ended).ports.kafka };
  }

  /** `pick` selects the part of the response that has the error. */
  call(findBroker, api, version, body, pick = (response) => response) {
    return until(api, async () => {
      const result = pick(await this.once((await findBroker()).port, api, version, body));
      assert.ok(!RETRIED.includes(result.error_code), `error ${result.error_code}`);
      return result;
    });
  }

  coordinator(type, key) {
    return this.call(() => this.anyBroker(), 'FindCoordinator', 3, { key, key_type: type });
  }

  leader(name, partition = 0) {
    return until(`a leader of ${name}`, async () => {
      const body = { topics: [{ name }] };
      const { brokers, topics } = await this.once(this.anyBroker().port, 'Metadata', 9, body);
      return brokers.find((b) => b.node_id === topics[0].partitions[partition].leader_id);
    });
  }

  nodeOf(broker) {
    return this.cluster.nodes[Math.floor(broker.node_id / BROKERS_PER_NODE) - 1];
  }

  /** One Fetch with read_committed. `batches` are all that the broker has sent. */
  async fetch(topic, partition = 0, offset = 0) {
    const partitions = [{ partition, fetch_offset: offset, partition_max_bytes: 1 << 20 }];
    const body = { isolation_level: 1, topics: [{ topic, partitions }] };
    const pick = (response) => response.responses[0].partitions[0];
    const result = await this.call(() => this.leader(topic, partition), 'Fetch', 12, body, pick);
    assert.equal(result.error_code, 0);
    const batches = [];
    for (const input = new Decoder(result.records); input.canReadBytes(1);) {
      batches.push(await decodeBatch(input));
    }
    return { ...result, batches };
  }

  async end(name, partition = 0, isolation = 1) {
    const partitions = [{ partition_index: partition, timestamp: -1 }];
    const body = { replica_id: -1, isolation_level: isolation, topics: [{ name, partitions }] };
    const pick = (response) => response.topics[0].partitions[0];
    const result = await this.call(
      () => this.leader(name, partition),
      'ListOffsets',
      7,
      body,
      pick,
    );
    assert.equal(result.error_code, 0);
    return Number(result.offset);
  }

  /** The committed values, once the topic has no open transaction. */
  async settled(topic, partitions = 1) {
    for (let p = 0; p < partitions; p++) {
      const isStable = async () => (await this.end(topic, p)) === (await this.end(topic, p, 0));
      await until(`the markers of ${topic}`, isStable);
    }
    return valuesOf(this.cluster, topic);
  }

  /** The error and the offset of partition 0. Without `name`, it asks for all topics. */
  async committed(group, name, isStable = true) {
    const topics = name && [{ name, partition_indexes: [0] }];
    const body = { group_id: group, topics, require_stable: isStable };
    const response = await this.call(() => this.coordinator(GROUP, group), 'OffsetFetch', 7, body);
    const [result] = response.topics[0].partitions;
    return [result.error_code, Number(result.committed_offset)];
  }

  async stableOffset(group, topic) {
    await until('a stable offset', async () => (await this.committed(group, topic))[0] === 0);
    return (await this.committed(group, topic))[1];
  }
}

/** The methods that begin with `try` return the error. The others assert that there is none. */
export class Producer {
  sequences = new Map();

  constructor(client, id, versions) {
    Object.assign(this, { client, id, versions, identity: { transactional_id: id } });
  }

  static async start(client, id, versions, timeoutMs) {
    const producer = new Producer(client, id, versions);
    assert.equal(await producer.tryInit(timeoutMs), 0);
    return producer;
  }

  coordinator() {
    return this.client.coordinator(TRANSACTION, this.id);
  }

  call(api, version, body, pick) {
    return this.client.call(
      () => this.coordinator(),
      api,
      version,
      { ...this.identity, ...body },
      pick,
    );
  }

  takeEpoch({ error_code: error, producer_id, producer_epoch }) {
    if (error === 0 && producer_id !== undefined) {
      this.identity = { transactional_id: this.id, producer_id, producer_epoch };
      this.sequences.clear();
    }
    return error;
  }

  async tryInit(timeoutMs = 600_000) {
    const body = { transaction_timeout_ms: timeoutMs };
    return this.takeEpoch(await this.call('InitProducerId', this.versions.init, body));
  }

  /** Returns the errors of all partitions. */
  async tryAdd(...topics) {
    const pick = (response) => {
      const results = response.results_by_topic.flatMap((t) => t.results_by_partition);
      const errors = results.map((result) => result.partition_error_code);
      return { errors, error_code: errors[0] };
    };
    return (await this.call('AddPartitionsToTxn', this.versions.add, { topics }, pick)).errors;
  }

  async tryAddGroup(group) {
    return (await this.call('AddOffsetsToTxn', this.versions.add, { group_id: group })).error_code;
  }

  /** The next Produce. A value's key is its first letter. */
  async request(name, index, values, options = {}) {
    const firstSequence = this.sequences.get(`${name}/${index}`) ?? 0;
    this.sequences.set(`${name}/${index}`, firstSequence + values.length);
    const batch = await batchFormat.RecordBatch({
      transactional: true,
      producerId: this.identity.producer_id,
      producerEpoch: this.identity.producer_epoch,
      firstSequence,
      lastOffsetDelta: values.length - 1,
      records: values.map((value, i) => encodeRecord({ offsetDelta: i, key: value[0], value })),
      ...options,
    });
    const topics = [{ name, partition_data: [{ index, records: batch.buffer }] }];
    return { transactional_id: this.id, acks: -1, timeout_ms: 30_000, topic_data: topics };
  }

  async tryProduce(request) {
    const [topic] = request.topic_data;
    const leader = () => this.client.leader(topic.name, topic.partition_data[0].index);
    const pick = (response) => response.responses[0].partition_responses[0];
    const result = await this.client.call(leader, 'Produce', this.versions.produce, request, pick);
    return result.error_code;
  }

  async write(name, partition, ...values) {
    if ('add' in this.versions) {
      assert.deepEqual(await this.tryAdd({ name, partitions: [partition] }), [0]);
    }
    assert.equal(await this.tryProduce(await this.request(name, partition, values)), 0);
  }

  async tryOffset(group, name, offset, member = {}) {
    const topics = [{ name, partitions: [{ committed_offset: offset }] }];
    const body = { ...this.identity, group_id: group, topics, ...member };
    const broker = () => this.client.coordinator(GROUP, group);
    const pick = (response) => response.topics[0].partitions[0];
    const version = this.versions.offsets;
    return (await this.client.call(broker, 'TxnOffsetCommit', version, body, pick)).error_code;
  }

  async offset(group, name, offset) {
    if ('add' in this.versions) assert.equal(await this.tryAddGroup(group), 0);
    assert.equal(await this.tryOffset(group, name, offset), 0);
  }

  async tryEnd(committed) {
    return this.takeEpoch(await this.call('EndTxn', this.versions.end, { committed }));
  }

  async commit() {
    assert.equal(await this.tryEnd(true), 0);
  }

  async abort() {
    assert.equal(await this.tryEnd(false), 0);
  }

  describe() {
    const pick = (response) => response.transaction_states[0];
    return this.call('DescribeTransactions', 0, { transactional_ids: [this.id] }, pick);
  }
}
