// The requests. A case gets a new connection and the cluster, and returns its last reply.
import { int16, int32, string } from '../../tests/e2e/lib/kafka.mjs';
import { counted } from '../../tests/e2e/lib/metrics.mjs';
import { range } from '../lib/run.mjs';
import {
  batch,
  bytes,
  compact,
  compactTimes,
  int64,
  join,
  kafka,
  list,
  message,
  native,
  repeat,
  sized,
  times,
  varint,
} from './wire.mjs';

const MIB = 1 << 20;
const [NULL, NULL_TEXT, NONE, NO_TAGS] = [int32(-1), int16(-1), int32(0), bytes(0)];
const TIMEOUT = int32(120_000);
const [A, WIDE, GROUP] = ['a', 'wide0', 'readers'].map(string);
const TINY = batch(1, 0);
const DENSE = batch(100_000, 0);
const PACKED = batch(100_000, 150, true); // nearly 16 MiB

const one = (...item) => times(1, ...item);
const inPartition = (partition, n, ...rest) => one(WIDE, times(n, int32(partition), ...rest));
const produce = (topics) => kafka(0, 3, NULL_TEXT, int16(-1), TIMEOUT, topics);
const fetch = (topics) => kafka(1, 4, NULL, NONE, NONE, int32(64 * MIB), bytes(0), topics);
const commit = (group, topics) => kafka(8, 2, group, NULL, string(''), int64(-1), topics);
const joinGroup = (group, protocols) =>
  kafka(11, 0, group, int32(600_000), string(''), string('consumer'), protocols);
const acl = (name) =>
  join(bytes(2), string(name), bytes(4), string('User:guest'), string('*'), bytes(3, 3));
const send = (frame, count) => (client) => client.ask(frame, count);

/** For each API that has a list: a request with n entries. */
export const LISTS = {
  ApiVersions: (n) =>
    kafka(18, 3, NO_TAGS, compact('a'), compact('1'), varint(n), repeat(n, bytes(9, 0))),
  Metadata: (n) => kafka(3, 8, times(n, A), bytes(0, 1, 1)),
  Produce: (n) => produce(inPartition(5000, n, NULL)),
  Fetch: (n) => fetch(inPartition(9, n, int64(0), int32(1))),
  ListOffsets: (n) => kafka(2, 1, NULL, inPartition(5000, n, int64(-1))),
  OffsetForLeaderEpoch: (n) => kafka(23, 2, inPartition(5000, n, NULL, NONE)),
  FindCoordinator: (n) => kafka(10, 4, NO_TAGS, bytes(0), compactTimes(n, compact('a')), NO_TAGS),
  JoinGroup: (n) => joinGroup(A, times(n, A, NONE)),
  SyncGroup: (n) => kafka(14, 0, A, NONE, A, times(n, A, NONE)),
  LeaveGroup: (n) => kafka(13, 3, A, times(n, A, A)),
  OffsetCommit: (n) => commit(A, times(n >> 1, WIDE, one(NONE, int64(0), NULL_TEXT))),
  OffsetFetch: (n) => kafka(9, 1, GROUP, times(n >> 1, WIDE, one(NONE))),
  OffsetDelete: (n) => kafka(47, 0, GROUP, inPartition(0, n)),
  DescribeGroups: (n) => kafka(15, 3, times(n, GROUP), bytes(1)),
  ListGroups: (n) => kafka(16, 4, NO_TAGS, compactTimes(n, compact('Empty')), NO_TAGS),
  DeleteGroups: (n) => kafka(42, 0, times(n, string('unknown'))),
  AddPartitionsToTxn: (n) => kafka(24, 0, A, int64(1), int16(0), inPartition(0, n)),
  TxnOffsetCommit: (n) =>
    kafka(28, 0, A, A, int64(1), int16(0), inPartition(0, n, int64(0), NULL_TEXT)),
  DescribeProducers: (n) =>
    kafka(61, 0, NO_TAGS, varint(2), compact('wide0'), compactTimes(n, NONE), NO_TAGS, NO_TAGS),
  DescribeTransactions: (n) => kafka(65, 0, NO_TAGS, compactTimes(n, compact('a')), NO_TAGS),
  ListTransactions: (n) => kafka(66, 0, NO_TAGS, varint(1), compactTimes(n, int64(1)), NO_TAGS),
  CreateTopics: (n) => kafka(19, 1, times(n, A, NULL, int16(-1), NONE, NONE), TIMEOUT, bytes(1)),
  DeleteTopics: (n) => kafka(20, 0, times(n, A), TIMEOUT),
  CreatePartitions: (n) => kafka(37, 0, times(n, A, NONE, NULL), TIMEOUT, bytes(1)),
  DescribeConfigs: (n) => kafka(32, 3, times(n, bytes(2), WIDE, NULL), bytes(1, 1)),
  AlterConfigs: (n) => kafka(33, 0, times(n, bytes(2), A, NONE), bytes(1)),
  IncrementalAlterConfigs: (n) => kafka(44, 0, times(n, bytes(2), A, NONE), bytes(1)),
  DeleteRecords: (n) => kafka(21, 0, inPartition(8, n, int64(0)), TIMEOUT),
  DescribeLogDirs: (n) => kafka(35, 0, times(n >> 1, WIDE, one(NONE))),
  AlterPartitionReassignments: (n) =>
    kafka(45, 0, NO_TAGS, TIMEOUT, compactTimes(n, compact('wide0'), bytes(1, 0)), NO_TAGS),
  ListPartitionReassignments: (n) =>
    kafka(46, 0, NO_TAGS, TIMEOUT, compactTimes(n, compact('wide0'), bytes(1, 0)), NO_TAGS),
  CreateAcls: (n) => kafka(30, 1, times(n, acl('0'))),
  DeleteAcls: (n) => kafka(31, 1, times(n, acl('unknown'))),
  DescribeClientQuotas: (n) => kafka(48, 0, times(n, A, bytes(0), A), bytes(0)),
  AlterClientQuotas: (n) => kafka(49, 0, times(n, NONE, NONE), bytes(1)),
  DescribeUserScramCredentials: (n) =>
    kafka(50, 0, NO_TAGS, compactTimes(n, compact('a'), NO_TAGS), NO_TAGS),
  AlterUserScramCredentials: (n) =>
    kafka(51, 0, NO_TAGS, compactTimes(n, compact('a'), bytes(1, 0)), bytes(1), NO_TAGS),
};

async function assignNonsense(client) {
  const group = string('odd');
  const joined = await client.ask(joinGroup(group, one(A, NONE)));
  const member = joined.subarray(17, 19 + joined.readInt16BE(17));
  const assignment = sized(join(int16(0), times(250_000, WIDE, one(NONE))));
  return client.ask(kafka(14, 0, group, joined.subarray(10, 14), member, one(member, assignment)));
}

/** Compaction empties the first batch, and takes one record from the second. */
async function awaitCompaction(client, cluster) {
  const name = string('topic0');
  const settings = [
    join(string('cleanup.policy'), string('compact')),
    join(string('max.compaction.lag.ms'), string('1000')),
  ];
  await client.ask(kafka(33, 0, one(bytes(2), name, list(settings)), bytes(0)));
  const records = 100_000;
  const packed = batch(records, 140, true, records - 1);
  const reply = await client.ask(produce(one(name, times(2, NONE, sized(packed)))));
  await counted(cluster, 'weir_log_compacted_records_total', records);
  return reply;
}

/** `topics`: pairs of a name and the number of partitions. */
export function casesFor(topics) {
  const each = (entry) => list(topics.map(([name, n]) => join(string(name), entry(n))));
  const all = (...rest) => each((n) => list(range(n).map((i) => join(int32(i), ...rest))));
  const names = topics.map(([name]) => name);
  const nativeFetch = (partition, more) =>
    native(10, { 1: 'wide0', 2: partition, 4: 4 * MIB, ...more });
  const poll = (member, sequence) =>
    native(24, { 1: 'own', 2: member, 5: sequence, 6: 60_000, 8: names.slice(0, 4) });
  return {
    topics: {
      'CreateTopics.all': send(
        kafka(
          19,
          0,
          each((n) => [int32(n), int16(-1), NONE, NONE]),
          TIMEOUT,
        ),
      ),
    },
    /* These store what the others need. */
    first: {
      'Produce.tiny_batches': send(produce(inPartition(0, 60_000, sized(TINY)))),
      'Produce.tiny_records': send(produce(inPartition(1, 20, sized(DENSE)))),
      'Produce.compressed': send(produce(inPartition(2, 4, sized(PACKED)))),
      'OffsetCommit.all': send(commit(GROUP, all(int64(0), NULL_TEXT))),
      'SyncGroup.nonsense': assignNonsense,
    },
    kafka: {
      'Metadata.all_pipelined': send(kafka(3, 8, NULL, bytes(0, 1, 1)), 20),
      'Metadata.repeated': send(kafka(3, 1, times(500, WIDE))),
      'Metadata.long_names': send(kafka(3, 1, times(250, string('a'.repeat(32_000))))),
      'DescribeCluster.pipelined': send(kafka(60, 0, NO_TAGS, bytes(1), NO_TAGS), 20_000),
      'InitProducerId.pipelined': send(kafka(22, 0, NULL_TEXT, NONE), 20_000),
      'Heartbeat.pipelined': send(kafka(12, 0, A, NONE, A), 20_000),
      'Heartbeat.header_tags': send(kafka(12, 4, varint(8e6), repeat(8e6, bytes(9, 0)))),
      'Fetch.tiny_batches': send(fetch(inPartition(0, 4, int64(0), int32(16 * MIB)))),
      'Fetch.large': send(fetch(inPartition(1, 1, int64(0), int32(16 * MIB)))),
      'ListOffsets.compressed': send(kafka(2, 1, NULL, inPartition(2, 4, int64(1000)))),
      'OffsetFetch.repeated': send(
        kafka(9, 8, NO_TAGS, compactTimes(100, compact('readers'), bytes(0, 0)), bytes(0, 0)),
      ),
      'DescribeGroups.repeated': send(kafka(15, 0, times(15, string('odd')))),
      'DescribeConfigs.all': send(
        kafka(32, 3, list(names.map((n) => join(bytes(2), string(n), NULL))), bytes(1, 1)),
      ),
      'DescribeLogDirs.all': send(kafka(35, 0, NULL)),
    },
    native: {
      'ping.pipelined': send(native(18, {}), 50_000),
      'metadata.pipelined': send(native(5, { 7: names.slice(0, 256) }), 200),
      'produce.tiny_batches': send(native(8, { 1: 'wide0', 2: 3 }, TINY), 20_000),
      'produce.tiny_records': send(native(8, { 1: 'wide0', 2: 3 }, DENSE), 10),
      'fetch.tiny_batches': send(nativeFetch(0), 10),
      'fetch.woken': async (client) => {
        await client.ask(nativeFetch(4, { 5: 30_000 }), 100, 0);
        return client.ask(native(8, { 1: 'wide0', 2: 4 }, DENSE), 1, 101);
      },
      'offsets.compressed': send(native(12, { 1: 'wide0', 2: 2, 3: 1, 4: 1000, 5: 1, 10: 1 }), 10),
      'status.pipelined': send(native(14, { 1: 1 }), 100),
      'hash.tiny_records': send(native(16, { 1: 'wide0', 2: 1, 3: 1, 4: 20, 5: 4 * MIB }), 10),
      'group_poll.many_members': (client) =>
        client.ask(join(range(256).map((i) => poll(`m${i}`, 1))), 1, 256),
      'group_commit.repeated': send(
        native(28, {
          1: 'a',
          4: message({ 1: 'wide0', 2: Buffer.alloc(4096), 3: Buffer.alloc(4096) }),
        }),
        10,
      ),
      'group_offsets.all': send(native(30, { 1: 'readers' }), 10),
      'group_describe.nonsense': send(native(32, { 1: 'odd' })),
      'topic_change.long': send(
        native(72, { 1: range(4096).map((i) => message({ 1: 1, 2: `n${i}`, 4: 2 })), 2: 1 }),
      ),
      'topic_describe.pipelined': send(native(74, {}), 20),
    },
    last: {
      'CreateAcls.all': send(kafka(30, 1, list(range(8000).map((i) => acl(`wi${i}`))))),
      'DescribeAcls.all': send(
        kafka(29, 1, bytes(1), NULL_TEXT, bytes(1), NULL_TEXT, NULL_TEXT, bytes(1, 1)),
      ),
      'DeleteAcls.filters': send(LISTS.DeleteAcls(1024)),
      'DeleteAcls.all': send(
        kafka(31, 1, one(bytes(1), NULL_TEXT, bytes(4), NULL_TEXT, NULL_TEXT, bytes(1, 1))),
      ),
      'DeleteGroups.large': send(kafka(42, 0, one(GROUP))),
      /* These wake every partition, whose upkeep would show in later cases. */
      'Produce.all': send(produce(all(sized(TINY)))),
      'Fetch.all': send(fetch(all(int64(0), int32(MIB)))),
      'ListOffsets.all': send(kafka(2, 1, NULL, all(int64(-1)))),
      'Produce.compacted': awaitCompaction,
      'AlterConfigs.all': send(
        kafka(33, 0, list(names.map((n) => join(bytes(2), string(n), NONE))), bytes(0)),
      ),
      'DeleteTopics.all': send(kafka(20, 0, list(names.map(string)), TIMEOUT)),
    },
  };
}
