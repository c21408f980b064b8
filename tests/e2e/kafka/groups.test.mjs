// Consumer groups of Kafka's clients on three nodes. `groups` has one partition, so one node
// coordinates them all.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { AssignerProtocol } from 'kafkajs';
import { Child } from '../lib/child.mjs';
import { until, weir } from '../lib/cluster.mjs';
import { int32, kcat, python, rawConnection, startKafka } from '../lib/kafka.mjs';
import { undisturbed } from '../lib/time/undisturbed.mjs';
import * as groups from './group_clients.mjs';

const PARTITIONS = [0, 1, 2, 3];
const TOPICS = ['orders', 'shared'];
const LIMIT_MS = 200_000;
const ERROR = {
  unknownPartition: 3,
  metadataTooLarge: 12,
  loading: 14,
  unavailable: 15,
  notCoordinator: 16,
  inconsistentProtocol: 23,
  invalidGroup: 24,
  unknownMember: 25,
  notEmpty: 68,
  noSuchGroup: 69,
  subscribed: 86,
  staleEpoch: 113,
  invalidPattern: 128,
};
const TRANSIENT = [ERROR.loading, ERROR.unavailable, ERROR.notCoordinator];

let cluster;
let admin;
const team = []; // the processes of the group `team`

before(async () => {
  cluster = await startKafka([
    'node.roles = log',
    'log.own_topics = no',
    'log.free_mib_min = 64',
    'log.topic = meta partitions=1',
    'log.topic = groups partitions=1',
    ...TOPICS.map((topic) => `log.topic = ${topic} partitions=${PARTITIONS.length}`),
  ]);
  admin = groups.patientKafkajs(cluster, 5).admin();
  await admin.connect();
});

after(async () => {
  await admin?.disconnect();
  await cluster?.stop();
});

const eventually = (what, ask) => until(what, ask, LIMIT_MS);
const running = () => cluster.nodes.filter((node) => !node.ended);
const numbered = (prefix, n) => Array.from({ length: n }, (_, i) => `${prefix}${100 + i}`);
const cliJson = async (...args) => JSON.parse(await cluster.cli(...args, '--json'));
const shownByWeir = (group) => eventually(group, () => cliJson('log', 'groups', group));

function produce(topic, values) {
  const lines = values.map((value) => `${value}:${value}\n`).join('');
  return kcat(cluster, ['-P', '-t', topic, '-K:', '-X', 'enable.idempotence=true'], lines);
}

async function onNode(node, request) {
  const socket = await rawConnection(node);
  try {
    return await request(socket);
  } finally {
    socket.destroy();
  }
}

/** The first answer of a node that is the coordinator. */
async function atCoordinator(request, ...args) {
  const found = await eventually('a coordinator', async () => {
    for (const node of running()) {
      const answer = await onNode(node, (socket) => request(socket, ...args));
      const error = answer.error ?? [answer].flat()[0];
      if (!TRANSIENT.includes(error)) return { answer };
    }
    return undefined;
  });
  return found.answer;
}

const commit = (...args) => atCoordinator(groups.commitOffsets, ...args);
const committed = async (group) => (await atCoordinator(groups.fetchOffsets, group)).offsets;

function untilCommitted(group, total) {
  const sum = (offsets) => offsets.reduce((n, { offset }) => n + offset, 0);
  return eventually(`${group} commits`, async () => sum(await committed(group)) === total);
}

async function describe(group) {
  const { state, members } = (await admin.describeGroups([group])).groups[0];
  const partitionsOf = (assignment) =>
    Object.values(AssignerProtocol.MemberAssignment.decode(assignment)?.assignment ?? {}).flat();
  const shown = members.map(({ memberId, memberAssignment }) => ({
    id: memberId,
    partitions: partitionsOf(memberAssignment),
  }));
  return { state, members: shown };
}

function isBalanced({ state, members }, n) {
  const hasItsShare = ({ partitions }) => partitions.length === PARTITIONS.length / n;
  return state === 'Stable' && members.length === n && members.every(hasItsShare);
}

function untilBalanced(group, n) {
  return eventually(`${group} has ${n} members`, async () => {
    const described = await describe(group);
    assert.ok(isBalanced(described, n), JSON.stringify(described));
    return described.members;
  });
}

/** Runs `steps` beside a member that is Weir's own client. They fail as soon as it exits. */
async function withNativeMember(group, topic, steps) {
  const consume = ['log', 'consume', topic, '--group', group, '--follow'];
  const native = new Child(weir, [...consume, '--config', cluster.nodes[0].config]);
  const exited = native.ended.then((end) => assert.fail(`it exited: ${JSON.stringify(end)}`));
  try {
    await Promise.race([steps(), exited]);
  } catch (cause) {
    const printed = `weir log consume printed:\n${native.out}${native.err}`;
    throw new Error(`${cause.message}\n${printed}`, { cause });
  } finally {
    native.kill('SIGTERM');
    await native.ended;
  }
}

/** A node that is behind tells Kafka's clients of the topic as it was. */
async function untilAllNodesKnow(topic) {
  const idAt = async (node) =>
    JSON.parse((await cluster.run(node, 'topic', 'describe', topic, '--json')).stdout).id;
  await eventually(`all nodes know ${topic}`, async () => {
    return new Set(await Promise.all(cluster.nodes.map(idAt))).size === 1;
  });
}

function untilEmpty(group) {
  return eventually(`${group} is empty`, async () => (await describe(group)).members.length === 0);
}

/** It grows with each election of a coordinator. */
function coordinatorTerm() {
  return eventually('a leader of groups', async () => {
    const replicas = await cliJson('log', 'describe', 'groups');
    return replicas.some(({ leading }) => leading) && Math.max(...replicas.map(({ term }) => term));
  });
}

/** The output of a script that ran while one coordinator had the team. It repeats no request. */
async function pythonAtOneCoordinator(script) {
  const NO_COORDINATOR = /GroupLoadInProgress|GroupCoordinatorNotAvailable|NotCoordinatorForGroup/;
  const { output, error } = await undisturbed(async () => {
    const term = await coordinatorTerm();
    await untilBalanced('team', 4);
    const outcome = await python(cluster, script).then(
      (printed) => ({ output: printed }),
      (thrown) => ({ error: thrown }),
    );
    const hasMoved = (await coordinatorTerm()) !== term || NO_COORDINATOR.test(outcome.error ?? '');
    return { ...outcome, disturbance: hasMoved && 'the coordinator has changed' };
  });
  assert.ifError(error);
  return output;
}

async function restart(node) {
  node.start();
  await eventually(`${node.name} is back`, () => node.healthy());
}

test("Weir's clients and Kafka's share offsets, but are never members at once", async () => {
  const group = 'équipe/a b';
  const consume = ['log', 'consume', 'shared', '--group', group];
  const [first, second, third] = ['first', 'second', 'third'].map((name) => numbered(name, 20));
  await produce('shared', first);
  await withNativeMember(group, 'shared', async () => {
    await untilCommitted(group, 20);
    await untilBalanced(group, 1);
    // A new coordinator may not know the member yet. Neither request changes anything then.
    const join = () => atCoordinator(groups.refusedJoin, group);
    const reset = () => commit(group, 'orders', [{ partition: 0, offset: -1 }]);
    await eventually('no join', async () => (await join()) === ERROR.inconsistentProtocol);
    await eventually('no commit', async () => (await reset())[0] === ERROR.unknownMember);
  });
  await untilEmpty(group);

  await produce('shared', second);
  const member = groups.kcatMember(cluster, group, 'shared');
  await untilCommitted(group, 40);
  await assert.rejects(cluster.cli(...consume), /Kafka clients are members/);
  await assert.rejects(cluster.cli('log', 'groups', group, '--delete'), /has members/);
  assert.deepEqual(await atCoordinator(groups.deleteOffset, group, 'shared', 0), [
    0,
    ERROR.subscribed,
  ]);
  await member.stop();
  assert.deepEqual(member.values().sort(), second);

  await untilEmpty(group);
  await produce('shared', third);
  assert.deepEqual((await cluster.cli(...consume)).trim().split('\n').sort(), third);
});

test('a group follows added partitions, and a new topic does not inherit offsets', async () => {
  const topic = (...args) => cluster.cli('topic', ...args);
  await topic('create', 'growing', '--partitions', '1');
  await untilAllNodesKnow('growing');
  await withNativeMember('follower', 'growing', async () => {
    await produce('growing', numbered('old', 5));
    await untilCommitted('follower', 5);
    await topic('configure', 'growing', '--partitions', '4');
    await untilBalanced('follower', 1);
  });

  await topic('delete', 'growing', '--yes');
  await topic('create', 'growing', '--partitions', '1');
  await untilAllNodesKnow('growing');
  await untilCommitted('follower', 0);
  const values = numbered('new', 10);
  await produce('growing', values);
  await untilEmpty('follower');
  const member = groups.kcatMember(cluster, 'follower', 'growing');
  await untilCommitted('follower', 10);
  await member.stop();
  assert.deepEqual(member.values(), values);
});

test('concurrent rebalances forget no member, and a static one returns without any', async () => {
  const start = (instance) =>
    groups.kcatMember(cluster, 'team', 'orders', {
      'partition.assignment.strategy': 'cooperative-sticky',
      ...(instance && { 'group.instance.id': instance }),
    });
  team.push(start('one'));
  const seen = new Set((await untilBalanced('team', 1)).map(({ id }) => id));
  team.push(start('two'), start(), start());
  const formed = await eventually('four members', async () => {
    const described = await describe('team');
    // A failover may lose members that no stored generation has.
    if (described.state === 'Stable') described.members.forEach(({ id }) => seen.add(id));
    return isBalanced(described, 4) && described.members;
  });
  assert.deepEqual(new Set(formed.map(({ id }) => id)), seen);
  const { generation, partitions, kafka } = await shownByWeir('team');
  assert.deepEqual(kafka, { protocol_type: 'consumer', state: 'Stable' });
  const held = partitions.find(({ instance }) => instance === 'two').partition;

  // A second process of the instance fences the first, and gets its partition.
  team.push(start('two'));
  const assigned = new RegExp(`incremental assignment of 1 .*orders \\[${held}\\]`);
  await eventually('its partition', () => assigned.test(team[4].child.err));
  await eventually('the fence', () => /fenced/i.test(team[1].child.err));
  assert.equal((await shownByWeir('team')).generation, generation);
});

test('groups are listed, described and deleted, and so are single offsets', async () => {
  const kept = { partition: 1, offset: 7, epoch: 3, metadata: 'note' };
  const refused = [
    { partition: 2, offset: 1, metadata: 'x'.repeat(4097) },
    { partition: 4, offset: 1 },
  ];
  assert.deepEqual(
    await commit('plain', 'orders', [{ partition: 0, offset: 5 }, kept, ...refused]),
    [0, 0, ERROR.metadataTooLarge, ERROR.unknownPartition],
  );
  assert.deepEqual(await atCoordinator(groups.deleteOffset, 'plain', 'orders', 0), [0, 0]);
  assert.deepEqual(await committed('plain'), [kept]);

  const script = `
import json
from kafka import KafkaAdminClient
admin = KafkaAdminClient(bootstrap_servers=BOOTSTRAP.split(','),
    api_version_auto_timeout_ms=${LIMIT_MS}, request_timeout_ms=${LIMIT_MS})
team = admin.describe_consumer_groups(['team'])[0]
print(json.dumps({
    'listed': sorted(g for g in admin.list_consumer_groups() if g[0] in ['plain', 'team']),
    'team': [team.state, team.protocol, len(team.members)],
    'offsets': list(admin.list_consumer_group_offsets('plain').values())}))`;
  const expected = {
    listed: [
      ['plain', ''],
      ['team', 'consumer'],
    ],
    team: ['Stable', 'cooperative-sticky', 4],
    offsets: [[7, 'note']],
  };
  assert.deepEqual(JSON.parse(await pythonAtOneCoordinator(script)), expected);

  assert.equal(await atCoordinator(groups.deleteGroup, 'team'), ERROR.notEmpty);
  assert.equal(await atCoordinator(groups.deleteGroup, 'never'), ERROR.noSuchGroup);
  await atCoordinator(groups.deleteGroup, 'plain');
  assert.equal((await eventually('a description', () => describe('plain'))).state, 'Dead');
  assert.deepEqual(await committed('plain'), []);
  team.forEach(({ child }) => child.kill());
});

test('long names are refused', async () => {
  await onNode(cluster.nodes[0], async (socket) => {
    assert.equal((await groups.findCoordinator(socket, 'x'.repeat(256), 0))[0], ERROR.invalidGroup);
  });
});

test('a member of KIP-848 outlasts a failed match, and commits with an older epoch', async () => {
  const beat = (socket, epoch, topic) =>
    groups.managedBeat(socket, {
      group: 'older',
      topic,
      epoch,
      pattern: 'slow(?!x)(.?|.?|.?){30}[XY]|orders', // the lookahead needs backtracking
    });
  const commit = async (socket, epoch, topic) => {
    const { ask, compact } = groups;
    const sender = [Buffer.of(0), compact('older'), int32(epoch), compact('m'), Buffer.of(0)];
    const zeros = Buffer.alloc(20); // partition, offset, leader epoch, metadata and tagged fields
    const reply = await ask(
      socket,
      8,
      9,
      ...sender,
      Buffer.of(2),
      compact(topic),
      Buffer.of(2),
      zeros,
    );
    reply.take(12 + topic.length);
    return reply.int16();
  };
  assert.equal(await atCoordinator(beat, 0, 'orders'), 0);
  const first = (await shownByWeir('older')).generation;
  await cluster.cli('topic', 'create', 'slow-to-match', '--partitions', '1');
  await eventually(
    'a refused join',
    async () => (await atCoordinator(beat, 0, 'orders')) === ERROR.invalidPattern,
  );
  assert.equal(await atCoordinator(beat, first, 'shared'), 0);
  assert.equal(await atCoordinator(commit, first, 'orders'), 0);
  assert.equal(await atCoordinator(commit, first, 'shared'), ERROR.staleEpoch);
  assert.equal(await atCoordinator(beat, -1, 'shared'), 0);
});

test('a member of KIP-848 shares a group with a classic one', async () => {
  const beat = (socket, epoch, pattern) =>
    groups.managedBeat(socket, { group: 'mixed', topic: 'orders', epoch, pattern });
  const protocol = async () => (await admin.describeGroups(['mixed'])).groups[0].protocol;
  const owners = async () => (await shownByWeir('mixed')).partitions.map(({ member }) => member);
  const classic = groups.kafkaPythonMember(cluster, 'mixed', 'orders');
  const isAlone = async () => (await owners()).filter((id) => id && id !== 'm').length === 4;
  await eventually('the classic member', isAlone);
  assert.equal(await atCoordinator(beat, 7), ERROR.unknownMember);
  for (const pattern of ['orders[', '(?!x)(.?|.?|.?){30}[XY]']) {
    assert.equal(await atCoordinator(beat, 0, pattern), ERROR.invalidPattern);
  }
  await eventually('half of the partitions', async () => {
    assert.equal(await atCoordinator(beat, 0), 0);
    return (await owners()).filter((id) => id === 'm').length === 2;
  });
  assert.equal(await protocol(), 'uniform');
  assert.equal(await atCoordinator(beat, -1), 0);
  await eventually('a classic group', async () => (await protocol()) === 'range');
  await eventually('all partitions', isAlone);
  await classic.stop();
});

test('four clients consume in groups, and a killed coordinator moves no partition', async (t) => {
  const clients = {
    kcat: groups.kcatMember,
    confluent: groups.confluentMember,
    python: groups.kafkaPythonMember,
    kafkajs: groups.kafkajsMember,
  };
  const pairs = Object.entries(clients).map(([name, start]) => ({
    name,
    members: [start(cluster, name, 'orders'), start(cluster, name, 'orders')],
  }));
  const stopAll = () => Promise.all(pairs.flatMap(({ members }) => members.map((m) => m.stop())));
  const valuesOf = ({ members }) => members.flatMap((member) => member.values()).sort();
  const untilRead = async (pair, values, total) => {
    const hasAll = () => values.every((value) => valuesOf(pair).includes(value));
    await eventually(`${pair.name} reads`, hasAll);
    await untilCommitted(pair.name, total);
  };
  const [early, late] = [numbered('early', 40), numbered('late', 40)];
  try {
    for (const { name } of pairs) await untilBalanced(name, 2);
    await produce('orders', early);
    for (const pair of pairs) {
      await untilRead(pair, early, early.length);
      pair.assigned = await untilBalanced(pair.name, 2);
      pair.generation = (await shownByWeir(pair.name)).generation;
      pair.read = valuesOf(pair);
    }

    const coordinator = await cluster.leaderOf('groups');
    await coordinator.kill();
    t.after(() => restart(coordinator));
    await produce('orders', late);
    for (const pair of pairs) await untilRead(pair, late, early.length + late.length);

    // kafkajs joins again after a broken connection, and repeats what it could not commit.
    for (const pair of pairs.filter(({ name }) => name !== 'kafkajs')) {
      assert.deepEqual(valuesOf(pair), [...pair.read, ...late], pair.name);
      assert.deepEqual(await untilBalanced(pair.name, 2), pair.assigned, pair.name);
      assert.equal((await shownByWeir(pair.name)).generation, pair.generation, pair.name);
    }
  } finally {
    await stopAll();
  }
});

test('OffsetFetch returns every acknowledged commit with its metadata, or an error', async (t) => {
  const metadataOf = (offset) => `é${offset}`.padEnd(4000, '.');
  const entries = (offset, n) =>
    Array.from({ length: n }, () => ({ partition: 0, offset, metadata: metadataOf(offset) }));
  let acknowledged = 0;
  const advance = async (n) => {
    assert.equal((await commit('ledger', 'orders', entries(acknowledged + 1, n)))[0], 0);
    acknowledged++;
  };
  // These megabytes take a coordinator several turns to load.
  for (let i = 0; i < 4; i++) await advance(200);

  const answers = [];
  let isDone = false;
  const watch = async (socket) => {
    while (!isDone) {
      const least = acknowledged;
      answers.push({ least, ...(await groups.fetchOffsets(socket, 'ledger', 'orders', [0])) });
      await new Promise((done) => setTimeout(done, 3));
    }
    return true;
  };
  const watchers = cluster.nodes.map((node) =>
    eventually('the end', () => isDone || onNode(node, watch)),
  );
  try {
    const coordinator = await cluster.leaderOf('groups');
    await Promise.all([advance(1), coordinator.kill()]);
    await advance(1);
    await Promise.all(cluster.nodes.map((node) => node.kill()));
    const count = answers.length;
    await Promise.all(cluster.nodes.map(restart));
    await eventually('an offset', () => answers.slice(count).some(({ error }) => error === 0));
  } finally {
    isDone = true;
    await Promise.all(watchers);
  }

  for (const { least, error, offsets } of answers) {
    if (error !== 0) {
      assert.ok(TRANSIENT.includes(error), `error ${error}`);
      assert.deepEqual(offsets, []);
      continue;
    }
    assert.ok(offsets[0].offset >= least, `offset ${offsets[0].offset} after ${least}`);
    assert.equal(offsets[0].metadata, metadataOf(offsets[0].offset));
  }
  const loading = answers.filter(({ error }) => error === ERROR.loading).length;
  t.diagnostic(`${answers.length} answers, ${loading} from a loading coordinator`);
});
