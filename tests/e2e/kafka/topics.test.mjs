// Created topics through crashes, a restore and a recovery.
import assert from 'node:assert/strict';
import { readdirSync, readlinkSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { sleep, until } from '../lib/cluster.mjs';
import { int32, rawConnection, requestFrame, startKafka, string } from '../lib/kafka.mjs';
import { Backup } from '../lib/restore.mjs';
import { consume, foldersOf, healthyPartitions, LOG_ONLY, produce } from './created_topics.mjs';
import { kcatMember } from './group_clients.mjs';

const METADATA = 3;
const PARTITIONS = 24;
const LONG_NAME = 'x'.repeat(249);
let cluster;

const topic = (on, ...args) => on.cli('topic', ...args, '--timeout', '100000');
const described = async (on, name) => JSON.parse(await topic(on, 'describe', name, '--json'));
const killAll = () => Promise.all(cluster.nodes.map((node) => node.kill()));

/** The number of members of the group `readers`, and its offsets. */
async function readers(on) {
  const { members, partitions } = JSON.parse(await on.cli('log', 'groups', 'readers', '--json'));
  return [members, partitions.map(({ committed }) => committed).filter(Boolean)];
}

async function createdNames(on) {
  const names = JSON.parse(await topic(on, 'list', '--json')).map((one) => one.topic);
  return names.filter((name) => name !== 'meta' && name !== 'groups');
}

/** Kills all nodes as soon as the condition holds on one, and starts them again. */
async function crashDuring(args, hasBegun) {
  const running = cluster.run(cluster.nodes[0], 'topic', ...args, '--timeout', '100000');
  const ended = running.catch(() => {});
  await until('the change has begun', () => cluster.nodes.some(hasBegun), 120_000, 1);
  await killAll();
  running.child.kill();
  await ended;
  for (const node of cluster.nodes) node.start();
  await cluster.ready();
}

before(async () => {
  cluster = await startKafka([...LOG_ONLY, 'log.shards = 2'], { shards: 2 });
});
after(() => cluster?.stop());

test('a creation that all nodes were killed in is completed', async () => {
  await crashDuring(
    ['create', 'wide', '--partitions', `${PARTITIONS}`],
    (node) => foldersOf(node).length > 0,
  );
  await until(
    'all replicas',
    () => cluster.nodes.every((node) => foldersOf(node).length === PARTITIONS),
    120_000,
  );
  assert.equal((await healthyPartitions(cluster)).length, PARTITIONS);
  await produce(cluster, 'wide', PARTITIONS - 1, ['old']);
  assert.deepEqual(await consume(cluster, 'wide', PARTITIONS - 1), ['old']);
});

test('a deletion that all nodes were killed in is completed, and the name is free', async () => {
  await crashDuring(['delete', 'wide', '--yes'], (node) => foldersOf(node).length < PARTITIONS);
  await until(
    'no replica is left',
    () => cluster.nodes.every((node) => foldersOf(node).length === 0),
    120_000,
  );
  await healthyPartitions(cluster);
  await topic(cluster, 'create', 'wide', '--partitions', '2');
  await produce(cluster, 'wide', 1, ['first']);
  assert.deepEqual(await consume(cluster, 'wide', 1), ['first']);
});

/** The folders of the replicas that have an open file. */
function openReplicas(node) {
  const descriptors = `/proc/${node.process.pid}/fd`;
  const paths = readdirSync(descriptors).map((name) => readlinkSync(join(descriptors, name)));
  return paths.flatMap((path) => /\/data\/log\/([^/]+)\//.exec(path)?.[1] ?? []);
}

test('an idle topic sleeps without open files, and is served again', async () => {
  for (const node of cluster.nodes) {
    await until(
      'its replicas are idle',
      async () => {
        const open = openReplicas(node);
        const isClosed = foldersOf(node).every((folder) => !open.includes(folder));
        const sleeping = await node.metric('weir_raft_groups_sleeping');
        const replicas = new Set(open).size + foldersOf(node).length;
        return open.includes('meta-0') && isClosed && sleeping === replicas;
      },
      120_000,
    );
  }
  assert.deepEqual(await consume(cluster, 'wide', 1), ['first']);
});

test('a restore has the topics of its time, with their settings, ids and records', async () => {
  const backup = await Backup.make(cluster, cluster.dir);
  await topic(
    cluster,
    'create',
    LONG_NAME,
    '--set',
    'cleanup.policy=delete',
    '--set',
    'retention.ms=987654321',
  );
  await produce(cluster, LONG_NAME, 0, ['long']);
  await backup.pass();
  await topic(cluster, 'configure', LONG_NAME, '--partitions', '2');
  await produce(cluster, LONG_NAME, 1, ['added']);
  const time = new Date(Date.now() + 1).toISOString();
  await sleep(3); // the next records are later than that time
  await topic(cluster, 'delete', 'wide', '--yes');
  await topic(cluster, 'create', 'wide', '--partitions', '2');
  await produce(cluster, 'wide', 1, ['second']);
  const member = kcatMember(cluster, 'readers', 'wide');
  await until('a commit', async () => (await readers(cluster))[1].length > 0, 120_000, 500);
  await backup.pass();
  await member.stop();
  const { id, settings } = await described(cluster, LONG_NAME);

  for (const [args, records] of [
    [[], ['second']],
    [['--time', time], ['first']],
  ]) {
    const restored = await backup.restore({
      nodes: 1,
      args,
      direct: 'only the log',
      shards: 2,
      prepare: () => 'node.roles = log\n',
    });
    try {
      assert.deepEqual(await createdNames(restored), ['wide', LONG_NAME]);
      assert.deepEqual(await consume(restored, 'wide', 1), records);
      assert.deepEqual(await consume(restored, LONG_NAME, 1), ['added']);
      // Members join again. An offset belongs to the topic that it was committed for.
      const group = await until('the group', () => readers(restored), 120_000);
      assert.deepEqual(group, [0, records.includes('second') ? [1] : []]);
      const found = await described(restored, LONG_NAME);
      assert.deepEqual([found.id, found.settings], [id, settings]);
    } finally {
      await restored.stop();
    }
  }
});

test('one survivor recovers the topics, and the others fetch them', async () => {
  const [survivor, ...lost] = cluster.nodes;
  await until('equal replicas', () => cluster.cli('log', 'verify'), 120_000, 500);
  await killAll();
  for (const node of lost) rmSync(join(node.dir, 'data'), { recursive: true });
  await cluster.run(survivor, 'cluster', 'recover', '--yes');
  for (const node of cluster.nodes) node.start();
  await cluster.ready();
  await until('all replicas', () => lost.every((node) => foldersOf(node).length === 4), 120_000);
  assert.deepEqual(await consume(cluster, 'wide', 1), ['second']);
  assert.deepEqual(await consume(cluster, LONG_NAME, 0), ['long']);
  await until('a new topic', () => topic(cluster, 'create', 'afterwards'), 120_000);
  await produce(cluster, 'afterwards', 0, ['new']);
  assert.deepEqual(await createdNames(cluster), ['afterwards', 'wide', LONG_NAME]);
});

/** Of a topic's first partition; null while it has no leader. */
async function leaderEpoch(name) {
  const socket = await rawConnection(cluster.nodes[0]);
  socket.write(requestFrame(METADATA, 7, 1, int32(1), string(name), Buffer.of(0)));
  const reply = await socket.next();
  socket.destroy();
  // Behind the name: is_internal, the number of partitions, an error, the index and the leader.
  const at = reply.lastIndexOf(string(name)) + string(name).length;
  return reply.readInt16BE(at + 5) === 0 ? reply.readInt32BE(at + 15) : null;
}

test('a recovered topic that is created again gets still higher leader epochs', async () => {
  const former = await until('a leader', () => leaderEpoch('wide'), 120_000);
  assert.ok(former > 1_000_000, 'a recovery raises the terms');
  await topic(cluster, 'delete', 'wide', '--yes');
  await topic(cluster, 'create', 'wide');
  await until('a higher epoch', async () => (await leaderEpoch('wide')) > former, 120_000);
});
