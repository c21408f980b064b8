// Groups of KIP-848 with librdkafka 2.14, on three nodes. A step takes up to two heartbeats of 5 s,
// so the cases without a failure of a node run at once.
// The topics `meta` and `groups` have aliases.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { promisify } from 'node:util';
import { LOG_ONLY, produce } from '../e2e/kafka/created_topics.mjs';
import { Child } from '../e2e/lib/child.mjs';
import { top, until } from '../e2e/lib/cluster.mjs';
import { bootstrap, startKafka } from '../e2e/lib/kafka.mjs';
import { Backup } from '../e2e/lib/restore.mjs';

const PYTHON = join(top, 'build/librdkafka/bin/python');
const CONFIG = [...LOG_ONLY, 'log.free_mib_min = 64', 'log.topic = groups partitions=1'];
let cluster;

before(async () => {
  cluster = await startKafka(CONFIG);
});
after(() => cluster?.stop());

const eventually = (what, ask) => until(what, ask, 90_000, 300);
const create = (name, n, site = cluster) =>
  site.cli('topic', 'create', name, '--partitions', `${n}`);
const shown = async (group, site = cluster) =>
  JSON.parse(await site.cli('log', 'groups', group, '--json'));
const committed = (group, site) =>
  eventually(`commits of ${group}`, async () => {
    const { lag, partitions } = await shown(group, site);
    return lag === 0 && partitions.some((p) => p.committed > 0);
  });

class Member {
  constructor(group, topics, settings = {}) {
    const all = {
      'bootstrap.servers': bootstrap(cluster),
      'group.id': group,
      'group.protocol': 'consumer',
      'auto.offset.reset': 'earliest',
      'auto.commit.interval.ms': 300,
      ...settings,
    };
    this.child = new Child(PYTHON, [
      join(top, 'tests/trials/consumer.py'),
      JSON.stringify(all),
      ...topics,
    ]);
  }

  events(...kinds) {
    const lines = this.child.out.split('\n').slice(0, -1);
    return lines.map((line) => JSON.parse(line)).filter(({ kind }) => kinds.includes(kind));
  }

  values(...kinds) {
    return this.events(...kinds).flatMap(({ value }) => value);
  }

  failsWith(pattern) {
    return eventually(`${pattern}`, () => pattern.test(this.child.out + this.child.err));
  }

  stop() {
    this.child.kill('SIGTERM');
    return this.child.ended;
  }
}

/** Their partitions now. Throws if one has ever had two owners. */
function owned(...members) {
  const events = members.flatMap((member) => member.events('assigned', 'revoked', 'lost'));
  const partitions = new Set();
  for (const { kind, value } of events.sort((a, b) => a.time - b.time)) {
    for (const partition of value) {
      assert.equal(partitions.delete(partition), kind !== 'assigned', `${kind} ${partition}`);
      if (kind === 'assigned') partitions.add(partition);
    }
  }
  return [...partitions].sort();
}

const eachOwns = (n, ...members) =>
  eventually(`${n} partitions each`, () => {
    assert.deepEqual(
      members.map((member) => owned(member).length),
      members.map(() => n),
    );
    return owned(...members);
  });

/** The value of a Python expression. */
async function admin(expression) {
  const script = `
import json
from confluent_kafka import ConsumerGroupType as Type
from confluent_kafka.admin import AdminClient
admin = AdminClient({'bootstrap.servers': '${bootstrap(cluster)}'})
describe = lambda name: admin.describe_consumer_groups([name])[name].result()
delete = lambda name: admin.delete_consumer_groups([name])[name].result()
listed = lambda t: [g.group_id for g in admin.list_consumer_groups(types={t}).result().valid]
print(json.dumps(${expression}, default=lambda o: getattr(o, 'name', None) or
                 getattr(o, '__dict__', None) or f'{o.topic}-{o.partition}'))`;
  return JSON.parse((await promisify(execFile)(PYTHON, ['-c', script])).stdout);
}

async function rollBothWays(name, strategy, extra = () => ({})) {
  const classic = {
    'group.protocol': 'classic',
    'partition.assignment.strategy': strategy,
    'heartbeat.interval.ms': 500,
  };
  await create(name, 2);
  const start = (i, settings) =>
    new Member(name, [name.replace('+', '')], { ...settings, ...extra(i % 2) });
  const all = [start(0, classic), start(1, classic)];
  const sent = [];
  const read = () => all.flatMap((member) => member.values('record')).sort();
  const check = async () => {
    await eachOwns(1, ...all.slice(-2));
    for (const partition of [0, 1]) {
      sent.push(`${all.length}.${partition}`);
      await produce(cluster, name, partition, sent.slice(-1));
    }
    await eventually('the records', () => read().length >= sent.length);
    await committed(name);
  };
  await check();
  for (const [i, settings] of [{}, {}, classic, classic].entries()) {
    await all[i].stop();
    all.push(start(i, settings));
    await check();
    const type = i < 3 ? 'CONSUMER' : 'CLASSIC';
    await eventually(type, async () => (await admin(`describe('${name}').type`)) === type);
  }
  await check();
  assert.equal(owned(...all).length, 2);
  assert.deepEqual(read(), sent.sort());
  assert.deepEqual(
    all.flatMap((member) => member.values('lost', 'error')),
    [],
  );
  await Promise.all(all.map((member) => member.stop()));
}

async function staticRanges() {
  await create('meta+', 2);
  await create('right', 2);
  const start = (id) =>
    new Member('static', ['^met.', 'right'], {
      'group.instance.id': id,
      'group.remote.assignor': 'range',
    });
  const [x, y] = [start('x'), start('y')];
  await eachOwns(2, x, y);
  const moves = y.values('assigned', 'revoked', 'lost');
  await start('x').failsWith(/instance/i);
  await x.stop();
  const next = start('x');
  await eachOwns(2, next, y);
  assert.deepEqual(owned(next), ['meta-0', 'right-0']);
  assert.deepEqual(y.values('assigned', 'revoked', 'lost'), moves);
  const group = await admin("describe('static')");
  assert.deepEqual([group.state, group.partition_assignor], ['STABLE', 'range']);
  assert.equal(group.members[1].group_instance_id, 'y');
  assert.deepEqual(group.members[1].target_assignment.topic_partitions.sort(), owned(y));
  const lists = "['static' in listed(t) for t in (Type.CONSUMER, Type.CLASSIC)]";
  assert.deepEqual(await admin(lists), [true, false]);
  await Promise.all([next.stop(), y.stop()]);
}

async function patternsAndRights() {
  const deny = (...what) => cluster.cli('access', 'deny', 'ANONYMOUS', 'all', ...what);
  for (const name of ['p.a', 'p.s', 'p.longer']) await create(name, 1);
  await deny('--topic', 'p.s', '--group', 'closed');
  const member = new Member('pattern', ['^p\\..']);
  const has = (partitions) => eventually(partitions, () => owned(member).join() === partitions);
  await has('p.a-0');
  await create('p.b', 1);
  await cluster.cli('topic', 'configure', 'p.a', '--partitions', '2');
  await has('p.a-0,p.a-1,p.b-0');
  await cluster.cli('topic', 'delete', 'p.a', '--yes');
  await has('p.b-0');
  await deny('--topic', 'p.b');
  await has('');
  await assert.rejects(admin("delete('pattern')"), /NON_EMPTY_GROUP/);
  await member.stop();
  assert.equal(await admin("describe('pattern').state"), 'EMPTY');
  await admin("delete('pattern')");
  await assert.rejects(shown('pattern'));
  for (const [error, ...args] of [
    [/Topic authorization/, 'refused', ['p.s']],
    [/no right to this group/, 'closed', ['p.longer']],
    [/assignor/, 'refused', ['p.longer'], { 'group.remote.assignor': 'fair' }],
  ]) {
    const refused = new Member(...args);
    await refused.failsWith(error);
    refused.child.kill();
  }
  await assert.rejects(shown('refused'));
}

async function expiry(t) {
  const site = await startKafka([...CONFIG, 'log.group_retain_ms = 2000'], { nodes: 1 });
  t.after(() => site.stop());
  await create('old', 1, site);
  await produce(site, 'old', 0, ['x']);
  const member = new Member('old', ['old'], { 'bootstrap.servers': bootstrap(site) });
  await committed('old', site);
  member.child.kill();
  await eventually('no group', async () => !/old/.test(await site.cli('log', 'groups')));
}

test('groups on a healthy cluster', { concurrency: 6 }, (t) =>
  Promise.all([
    t.test('eager members change the protocol', () => rollBothWays('eager', 'range')),
    t.test('cooperative members do', () => rollBothWays('groups+', 'cooperative-sticky')),
    t.test('static members do', () =>
      rollBothWays('fixed', 'roundrobin', (i) => ({ 'group.instance.id': `i${i}` })),
    ),
    t.test('a static member keeps its ranges, and tools show them', staticRanges),
    t.test('a pattern follows topics and rights, and mistakes are named', patternsAndRights),
    t.test('a dead member times out, and its group expires', expiry),
  ]),
);

test('members outlive their coordinator, but not a restore', async (t) => {
  await create('orders', 2);
  const members = [0, 1].map(() => new Member('shop/eu', ['orders']));
  await eachOwns(1, ...members);
  const moves = () => members.map((member) => member.values('assigned', 'revoked', 'lost'));
  const earlier = moves();
  const coordinator = await cluster.leaderOf('groups');
  await coordinator.kill();
  coordinator.start();
  await eventually('the node', () => coordinator.healthy());
  for (const partition of [0, 1]) await produce(cluster, 'orders', partition, ['x']);
  await committed('shop/eu');
  assert.deepEqual(moves(), earlier);
  await members[1].stop();
  await eachOwns(2, members[0]);
  assert.deepEqual(
    members.flatMap((member) => member.values('record', 'lost')),
    ['x', 'x'],
  );
  assert.equal((await shown('shop/eu')).members, 1);

  const backup = await Backup.make(cluster, cluster.dir);
  await backup.pass();
  const prepare = () => 'node.roles = log\n';
  const restored = await backup.restore({ nodes: 1, direct: 'only the log', prepare });
  t.after(() => restored.stop());
  assert.equal((await eventually('the group', () => shown('shop/eu', restored))).members, 0);
  await committed('shop/eu', restored);
});
