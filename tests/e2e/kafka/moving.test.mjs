// What keeps the retention of a copied topic: defaults for all topics, and recorded refusals.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { until } from '../lib/cluster.mjs';
import {
  int16,
  int32,
  kcat,
  rawConnection,
  requestFrame,
  startKafka,
  string,
} from '../lib/kafka.mjs';
import { consume, healthyPartitions, LOG_ONLY, produce } from './created_topics.mjs';

const CREATE_TOPICS = 19;
const TIMED_OUT = 7;

let cluster;
before(async () => {
  cluster = await startKafka([...LOG_ONLY, 'kafka.auto_partitions = 1']);
  await healthyPartitions(cluster);
});
after(() => cluster?.stop());

const array = (items) => Buffer.concat([int32(items.length), ...items.flat()]);
const topic = (words) => cluster.cli('topic', ...words.split(' '), '--timeout', '100000');

/** Returns the error code. */
async function create(node, name, options) {
  const { partitions = 1, replicas = -1, settings = { 'retention.ms': '-1' }, times = 1 } = options;
  const { timeoutMs = 120_000, validateOnly = 0 } = options;
  const text = (value) => (value === null ? int16(-1) : string(value));
  const configs = Object.entries(settings).map((pair) => pair.map(text));
  const entry = [string(name), int32(partitions), int16(replicas), array([]), array(configs)];
  const body = [array(Array(times).fill(entry)), int32(timeoutMs), Buffer.of(validateOnly)];
  const socket = await rawConnection(node);
  socket.write(requestFrame(CREATE_TOPICS, 1, 1, ...body));
  const reply = await socket.next();
  socket.destroy();
  return reply.readInt16BE(8 + string(name).length);
}

async function existsAfterUse(node, name) {
  const { error } = await until(`an answer for ${name}`, async () => {
    const [found] = JSON.parse(await kcat({ nodes: [node] }, ['-L', '-J', '-t', name])).topics;
    return (!found.error || /Unknown topic/.test(found.error)) && found;
  });
  return !error;
}

const REFUSED = {
  promise: { settings: { 'min.insync.replicas': '3' } },
  unknown: { settings: { 'vendor.setting': '1' } },
  valueless: { settings: { 'retention.ms': null } },
  partitions: { partitions: 2000, settings: {} },
  replicas: { replicas: 5 },
  zero: { replicas: 0 },
  twice: { times: 2 },
};

test('a refused topic is not created by its first use at any node', async () => {
  for (const [i, [name, options]] of Object.entries(REFUSED).entries()) {
    assert.notEqual(await create(cluster.nodes[i % 3], name, options), 0);
    for (const node of cluster.nodes) assert.equal(await existsAfterUse(node, name), false, name);
  }
});

test('first use still creates a topic that had asked for nothing else', async () => {
  const [node] = cluster.nodes;
  for (const replicas of [0, 5]) {
    assert.notEqual(await create(node, `plain${replicas}`, { replicas, settings: {} }), 0);
    assert.ok(await existsAfterUse(node, `plain${replicas}`));
  }
});

test('a validation blocks no name, and an explicit creation frees it', async () => {
  const [node] = cluster.nodes;
  for (const options of [REFUSED.promise, REFUSED.zero]) {
    assert.notEqual(await create(node, 'checked', { ...options, validateOnly: 1 }), 0);
  }
  assert.ok(await existsAfterUse(node, 'checked'));
  await topic('create twice');
  await topic('delete twice --yes');
  assert.ok(await existsAfterUse(node, 'twice'));
});

test('a default applies to existing topics that lack the setting', async () => {
  await topic('create brief');
  await topic('create kept --set retention.ms=-1 --set max.compaction.lag.ms=5');
  for (const name of ['kept', 'brief']) await produce(cluster, name, 0, ['record']);
  await topic('defaults --set retention.ms=100');
  await until('the retention', async () => (await consume(cluster, 'brief', 0)).length === 0);
  assert.deepEqual(await consume(cluster, 'kept', 0), ['record']);
  await topic('configure brief --set segment.ms=60000');
  await topic('defaults --set log.retention.hours=8760');
});

test('bad defaults are refused, and a check changes nothing', async () => {
  const reasons = {
    'min.insync.replicas=3': /majority/,
    'min.compaction.lag.ms=6': /Topic 'kept'/,
    'log.retention.hours=1y': /Invalid value/,
    'retention=1': /no setting/,
  };
  for (const [setting, stderr] of Object.entries(reasons)) {
    await assert.rejects(topic(`defaults --set ${setting}`), { stderr });
  }
  await topic('defaults --set cleanup.policy=compact --check');
  assert.deepEqual(JSON.parse(await topic('defaults --json')).defaults, {
    'retention.ms': '31536000000',
  });
});

test('both survive a restart, and a creation without a quorum counts as refused', async () => {
  const [first, ...others] = cluster.nodes;
  await Promise.all(cluster.nodes.map((node) => node.kill('SIGKILL')));
  first.start();
  assert.equal(await until('the port', () => create(first, 'late', { timeoutMs: 500 })), TIMED_OUT);
  for (const node of others) node.start();
  await healthyPartitions(cluster);
  for (const node of cluster.nodes) {
    for (const name of ['late', 'promise', 'zero'])
      assert.equal(await existsAfterUse(node, name), false, name);
    const { stdout } = await cluster.run(node, 'topic', 'describe', 'brief');
    assert.match(stdout, /^retention\.ms +31536000000 \(default of the cluster\)/m);
  }
});
