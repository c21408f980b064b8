// The lag of groups. With five nodes and two shards, coordinators lack most partitions.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { until } from '../lib/cluster.mjs';
import { kafkajs, python, startKafka } from '../lib/kafka.mjs';
import { samplesOf, total } from '../lib/metrics.mjs';

const PARTITIONS = 10;
const ODD_NAME = 'a"b\\c\nd';
const LIMIT_MS = 120_000;
let cluster;
let admin;

before(async () => {
  const lines = ['node.roles = log', 'log.own_topics = no', 'log.shards = 2'];
  cluster = await startKafka(lines, { nodes: 5, shards: 2 });
  await cluster.cli('topic', 'create', 'jobs', '--partitions', `${PARTITIONS}`);
  admin = kafkajs(cluster).admin();
  await admin.connect();
});

after(async () => {
  await admin?.disconnect();
  await cluster?.stop();
});

const running = () => cluster.nodes.filter((node) => !node.ended);
const seriesOf = (group) => `weir_group_lag_records{group=${JSON.stringify(group)},topic="jobs"}`;

async function valuesOf(prefix, nodes = running()) {
  const samples = (await Promise.all(nodes.map(samplesOf))).flat();
  return samples.filter(({ series }) => series.startsWith(prefix)).map(({ value }) => value);
}

/** Exactly one node has the series. */
function awaitLag(group, lag) {
  const isShown = async () => `${await valuesOf(seriesOf(group))}` === `${lag}`;
  return until(`a lag of ${lag}`, isShown, LIMIT_MS, 500);
}

function commit(groups, topics, partitions, offset) {
  return python(
    cluster,
    `
from kafka import KafkaConsumer, OffsetAndMetadata, TopicPartition
for group in ${JSON.stringify(groups)}:
    c = KafkaConsumer(bootstrap_servers=BOOTSTRAP, group_id=group, api_version=(2, 0, 0))
    c.commit({TopicPartition(t, p): OffsetAndMetadata(${offset}, '')
              for t in ${JSON.stringify(topics)} for p in range(${partitions})})
    c.close(autocommit=False)`,
  );
}

test('the metric sums over all partitions', async () => {
  await python(
    cluster,
    `
from confluent_kafka import Producer
p = Producer({'bootstrap.servers': BOOTSTRAP, 'enable.idempotence': True})
for i in range(${100 * PARTITIONS}):
    p.produce('jobs', 'x', partition=i % ${PARTITIONS})
assert p.flush(120) == 0`,
  );
  await commit(['billing', ODD_NAME], ['jobs'], PARTITIONS, 10);
  await awaitLag('billing', 900);
  await awaitLag(ODD_NAME, 900);
});

test('deleted records are no lag, and a deleted group has no series', async () => {
  await admin.fetchTopicOffsets('jobs'); // KafkaJS needs the topic's metadata
  await admin.deleteTopicRecords({ topic: 'jobs', partitions: [{ partition: 0, offset: '100' }] });
  await admin.deleteGroups([ODD_NAME]);
  await awaitLag('billing', 810);
  await awaitLag(ODD_NAME, '');
  const shown = JSON.parse(await cluster.cli('log', 'groups', 'billing', '--json'));
  assert.deepEqual([shown.lag, shown.partitions[0].lag], [810, 0]);
});

test('a new coordinator continues the series', async () => {
  const values = await Promise.all(running().map((node) => valuesOf(seriesOf('billing'), [node])));
  await cluster.nodes[values.findIndex((found) => found.length > 0)].kill();
  await awaitLag('billing', 810);
});

test('beyond the limit of series, the highest lags stay', async () => {
  await admin.disconnect();
  await cluster.stop();
  cluster = await startKafka(['node.roles = log', 'log.own_topics = no'], { nodes: 1 });
  const names = Array.from({ length: 50 }, (_, i) => `n${i}`);
  await python(
    cluster,
    `
from confluent_kafka import Producer
from confluent_kafka.admin import AdminClient, NewTopic
a = AdminClient({'bootstrap.servers': BOOTSTRAP})
topics = [NewTopic(t, 1, 1) for t in ${JSON.stringify([...names, 'jobs'])}]
for f in a.create_topics(topics).values():
    f.result()
p = Producer({'bootstrap.servers': BOOTSTRAP})
p.produce('jobs', 'x')
assert p.flush(120) == 0`,
  );
  await commit(names, [...names, 'jobs'], 1, 0);
  const isCounted = async () => (await total(cluster, 'weir_group_lag_omitted')) === 50 * 51 - 1000;
  await until('the omitted series', isCounted, LIMIT_MS, 500);
  assert.equal((await valuesOf('weir_group_lag_records')).length, 1000);
  assert.equal(await total(cluster, 'weir_group_lag_records'), 50);
});
