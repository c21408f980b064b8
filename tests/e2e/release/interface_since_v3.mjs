// The checks of interface.mjs, and those for the relays and the Kafka port of 0.3 and later.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { until } from '../lib/cluster.mjs';
import { kafkajs, OPEN_PORT, rawConnection, requestFrame } from '../lib/kafka.mjs';
import { Relay } from '../lib/relay.mjs';
import { hasJsonName, startCluster, stopCluster, testInterface } from './interface.mjs';

const API_VERSIONS = 18;
const TOPIC_RESOURCE = 2;
let released, cluster;

async function start() {
  cluster = await startCluster(OPEN_PORT, { kafka: true });
  await Relay.start(cluster);
  await until('the metrics about relays', async () => {
    const pages = await Promise.all(
      cluster.nodes.map(async (n) => (await n.get('/metrics')).text()),
    );
    return pages.join('').includes('weir_relays_hit_ratio');
  });
}

async function checkKafkaRequests(t) {
  const socket = await rawConnection(cluster.nodes[0]);
  t.after(() => socket.destroy());
  socket.write(requestFrame(API_VERSIONS, 0, 1));
  // The correlation, the error and the count precede rows of three 16-bit numbers.
  const answer = await socket.next();
  assert.equal(answer.readInt16BE(4), 0);
  const versions = new Map();
  for (let at = 10; at < answer.length; at += 6) {
    const [key, min, max] = [0, 2, 4].map((field) => answer.readInt16BE(at + field));
    versions.set(key, { min, max });
  }
  released.assertKept('kafka-request', (key, range) => {
    const [min, max] = range.split(' to ').map(Number);
    const now = versions.get(Number(key));
    return now !== undefined && now.min <= min && now.max >= max;
  });
}

async function checkTopicSettings(t) {
  const admin = kafkajs(cluster).admin();
  t.after(() => admin.disconnect());
  await admin.connect();
  const { resources } = await until('a created topic', async () => {
    await admin.createTopics({
      topics: [{ topic: 'orders', numPartitions: 1 }],
      waitForLeaders: false,
    });
    return admin.describeConfigs({ resources: [{ type: TOPIC_RESOURCE, name: 'orders' }] });
  });
  const names = resources[0].configEntries.map(({ configName }) => configName);
  released.assertKept('topic-setting', (name) => names.includes(name));
}

/** Adds the checks as tests. Returns a function that gives their cluster. */
export function testInterfaceSinceV3(releasedInterface) {
  released = releasedInterface;
  before(start);
  after(stopCluster);
  testInterface(released);
  test("Kafka's requests and their versions", checkKafkaRequests);
  test('settings of topics', checkTopicSettings);
  // The tests in kafka/ cause them, and the tests of data read those that the release wrote.
  test('the program has the names of the event topics and their events', () => {
    released.assertKept('event', (entry) => entry.split(' ').every(hasJsonName));
  });
  return () => cluster;
}
