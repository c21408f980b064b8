// The site's created topics, as Kafka's clients see them. No request is repeated.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { deserialize } from 'node:v8';
import Decoder from 'kafkajs/src/protocol/decoder.js';
import encodeRecord from 'kafkajs/src/protocol/recordBatch/record/v0/index.js';
import decodeBatch from 'kafkajs/src/protocol/recordBatch/v0/decoder.js';
import batchFormat from 'kafkajs/src/protocol/recordBatch/v0/index.js';
import { weir } from '../lib/cluster.mjs';
import { sha256 } from '../lib/traffic.mjs';
import { ask, connectTo } from '../transactions/wire.mjs';

const REQUEST_LIMIT_MS = 15_000;
const EARLIEST = -2;
const UNKNOWN_PRODUCER = 59;
const run = promisify(execFile);

async function kafka(port, api, version, body) {
  const socket = await connectTo(port);
  socket.setTimeout(REQUEST_LIMIT_MS, () => socket.destroy());
  return ask(socket, api, version, body).finally(() => socket.destroy());
}

function succeeded(result) {
  assert.equal(result.error_code, 0, `error ${result.error_code}`);
  return result;
}

async function leaderPort(node, name, partition = 0) {
  const { brokers, topics } = await kafka(node.ports.kafka, 'Metadata', 9, { topics: [{ name }] });
  const { leader_id: id } = succeeded(
    succeeded(topics[0]).partitions.find((one) => one.partition_index === partition),
  );
  return brokers.find((broker) => broker.node_id === id).port;
}

async function startOffset(port, name, partition) {
  const partitions = [{ partition_index: partition, timestamp: EARLIEST }];
  const body = { replica_id: -1, isolation_level: 1, topics: [{ name, partitions }] };
  return succeeded((await kafka(port, 'ListOffsets', 7, body)).topics[0].partitions[0]).offset;
}

/** The records that a consumer with read_committed gets, from the log's start. */
export async function committedRecords(node, topic, partition = 0) {
  const port = await leaderPort(node, topic, partition);
  const records = [];
  const aborting = new Set();
  for (let offset = await startOffset(port, topic, partition); ;) {
    const partitions = [{ partition, fetch_offset: offset, partition_max_bytes: 1 << 22 }];
    const body = { isolation_level: 1, topics: [{ topic, partitions }] };
    const result = succeeded((await kafka(port, 'Fetch', 12, body)).responses[0].partitions[0]);
    if (offset >= result.last_stable_offset) {
      assert.equal(offset, result.high_watermark, 'a transaction is open');
      return records;
    }
    assert.ok(result.records.length > 0, `no records at ${offset}`);
    let aborted = result.aborted_transactions ?? [];
    for (const input = new Decoder(result.records); input.canReadBytes(1);) {
      const batch = await decodeBatch(input);
      const next = BigInt(batch.firstOffset) + BigInt(batch.lastOffsetDelta + 1);
      for (const { producer_id: id, first_offset: first } of aborted) {
        if (first < next) aborting.add(`${id}`);
      }
      aborted = aborted.filter(({ first_offset: first }) => first >= next);
      if (batch.isControlBatch) aborting.delete(batch.producerId);
      else if (!batch.inTransaction || !aborting.has(batch.producerId)) {
        records.push(...batch.records.filter((record) => BigInt(record.offset) >= offset));
      }
      offset = next;
    }
  }
}

/** Kafka's consumers read the leader. Weir's own reads the replica of the node that it is given. */
export async function recordsOfReplica(node, topic) {
  const broker = ['--brokers', `${node.address}:${node.ports.broker}`, '--timeout', '3000'];
  const args = ['log', 'consume', topic, '--json', ...broker, ...node.cluster.secretOptions];
  const { stdout } = await run(weir, args, { maxBuffer: 1 << 26, timeout: REQUEST_LIMIT_MS });
  return stdout
    .split('\n')
    .filter(Boolean)
    .map((line) => JSON.parse(line))
    .map((record) => ({ ...record, value: record.value && Buffer.from(record.value) }));
}

export async function orders(node, read = committedRecords) {
  const records = await read(node, 'orders');
  return records.map(({ offset, value }) => `${offset} ${value.subarray(0, 12)} ${sha256(value)}`);
}

/** The newest value of each key that is not deleted. */
export async function customers(node, read = committedRecords) {
  const records = await read(node, 'customers');
  const table = new Map(records.map(({ key, value }) => [`${key}`, value && sha256(value)]));
  return [...table].filter(([key, value]) => value && key !== 'clock').sort();
}

export async function hasKey(node, topic, wanted) {
  return (await committedRecords(node, topic)).some(({ key }) => `${key}` === wanted);
}

/** A producer repeats its last batch. A refusal is safe, and a second copy is wrong. */
export async function repeatedBatch(node, scene) {
  const body = deserialize(Buffer.from(scene.lastBatch, 'base64'));
  const response = await kafka(await leaderPort(node, 'orders'), 'Produce', 9, body);
  const [result] = response.responses[0].partition_responses;
  if (result.error_code === UNKNOWN_PRODUCER) return scene.lastBatchOffset;
  return Number(succeeded(result).base_offset);
}

export async function groupOffset(node) {
  const { port } = succeeded(await kafka(node.ports.kafka, 'FindCoordinator', 3, { key: 'till' }));
  const body = { group_id: 'till', topics: [{ name: 'orders', partition_indexes: [0] }] };
  const { topics } = succeeded(await kafka(port, 'OffsetFetch', 7, body));
  return Number(succeeded(topics[0].partitions[0]).committed_offset);
}

export async function hasTopic(node, wanted) {
  const { topics } = await kafka(node.ports.kafka, 'Metadata', 9, { topics: null });
  return topics.some(({ name }) => name === wanted);
}

export async function batchOf(pairs, options = {}) {
  const records = pairs.map(([key, value], i) => encodeRecord({ offsetDelta: i, key, value }));
  const header = { lastOffsetDelta: pairs.length - 1, firstSequence: -1, producerEpoch: -1 };
  const batch = await batchFormat.RecordBatch({ ...header, records, ...options });
  return batch.buffer;
}

export function produceRequest(name, records, index = 0) {
  const topics = [{ name, partition_data: [{ index, records }] }];
  return { acks: -1, timeout_ms: REQUEST_LIMIT_MS, topic_data: topics };
}

export async function produceTo(node, topic, pairs, partition = 0) {
  const body = produceRequest(topic, await batchOf(pairs), partition);
  const response = await kafka(await leaderPort(node, topic, partition), 'Produce', 9, body);
  succeeded(response.responses[0].partition_responses[0]);
}
