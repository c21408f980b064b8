// The only node has lost records. It names them, serves the other partitions, and is recovered
// partition by partition, as in docs/operating/disk-errors.md.
import assert from 'node:assert/strict';
import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, test } from 'node:test';
import { createCompacted, keysOf } from '../kafka/keyed.mjs';
import { Backup } from '../lib/backup.mjs';
import { until } from '../lib/cluster.mjs';
import { kafkajs, kcat, python, startKafka } from '../lib/kafka.mjs';
import { SMALL } from '../lib/recording.mjs';

let cluster, node, backup;
const pathOf = (name) => join(node.dir, 'data', name);
const attempt = (...args) => cluster.run(node, ...args).catch((error) => error);
const grant = (key) => cluster.cli('sub', 'grant', 'ben', 'ada', '--tier=1', `--key=${key}`);
const ledger = () => until('the ledger', () => cluster.cli('ledger', 'export'));
const remove = (name) => rmSync(pathOf(name), { recursive: true });

beforeEach(async () => {
  const lines = [SMALL, 'log.topic = private partitions=1', 'log.segment_mib = 1'];
  cluster = await startKafka(lines, { nodes: 1 });
  [node] = cluster.nodes;
  backup = new Backup(cluster, join(cluster.dir, 'backup'));
  await backup.keygen();
  await cluster.user('ben');
  await cluster.channel('ada');
  for (const key of ['first', 'second', 'third']) await grant(key);
});
afterEach(() => cluster?.stop());

async function restartAfter(change) {
  await node.kill('SIGTERM');
  const result = await change();
  node.start();
  await until('readiness', () => node.get('/readyz'));
  return result;
}

const folderOf = (topic) =>
  join(
    'log',
    readdirSync(pathOf('log')).find(
      (name) => name === `${topic}-0` || name.startsWith(`${topic}@`),
    ),
  );

/** Flips a bit in the first record with that text. */
function damage(topic, text) {
  const folder = pathOf(folderOf(topic));
  const segment = readdirSync(folder).find((name) => name.endsWith('.log'));
  const bytes = readFileSync(join(folder, segment));
  assert.ok(bytes.includes(text), `${topic} lacks ${text}`);
  bytes[bytes.indexOf(text)] ^= 4;
  writeFileSync(join(folder, segment), bytes);
}

async function losses() {
  const { problems } = JSON.parse((await attempt('cluster', 'status', '--json')).stdout);
  return problems.filter(({ subject }) => subject === 'records').map(({ text }) => text);
}

const namedLoss = () => until('the loss', async () => (await losses())[0]);

/** Runs the command that the node names. Returns its output. */
async function recover(...more) {
  const [, command] = /`weir (.*?)`/.exec(await namedLoss());
  const output = await restartAfter(() => cluster.cli(...command.split(' '), '--yes', ...more));
  await until('no loss', async () => (await losses()).length === 0);
  assert.equal(await (await node.fetch('/readyz')).text(), 'ready\n');
  return output;
}

const fromBackup = () => ['--key', backup.key, '--backup', backup.target];
const rebuildViews = () => restartAfter(() => remove('views'));

async function backUp() {
  await backup.once();
  await backup.verify();
}

test('a damaged old payment is named, backed up from the view, and kept', async () => {
  const earlier = await ledger();
  await restartAfter(() => damage('ledger', 'second'));
  const pass = await backup.attempt('run', '--once');
  assert.equal(pass.code, 0, pass.err);
  assert.match(pass.err, /log\/ledger-0\/\d+\.log has lost the record at offset \d+/);
  await backup.verify();

  const loss = await namedLoss();
  const command = '`weir cluster recover --partition ledger-0`';
  assert.match(loss, /^log\/ledger-0\/\d+\.log has lost the record at offset \d+; /);
  assert.ok(loss.includes(command), loss);
  assert.ok((await (await node.fetch('/readyz')).text()).includes(loss));
  assert.ok(node.logTail(1000).includes(loss));
  assert.equal((await cluster.admin('GET', '/api/admin/nodes')).nodes[0].problem, loss);
  const { findings } = JSON.parse((await attempt('doctor', 'cluster', '--json')).stdout);
  assert.ok(
    findings.some(({ status, remedy }) => status === 'problem' && remedy.includes(command)),
  );

  assert.match(await recover(), /ledger-0 .*KEPT/);
  await rebuildViews();
  assert.equal(await ledger(), earlier);
  await grant('fourth');
  await backUp();
});

test('only a lost partition waits, and its view outlasts the recovery', async () => {
  const earlier = await ledger();
  await backUp();
  await restartAfter(() => remove('log/ledger-0'));
  await cluster.user('cem');
  const refusal = await node.fetch('/api/admin/subs', {
    method: 'POST',
    headers: { 'X-Weir-Secret': cluster.secret, 'Content-Type': 'application/json' },
    body: JSON.stringify({ user: 'cem', channel: 'ada', tier: 1, key: 'refused' }),
  });
  assert.match(await refusal.text(), /ledger, partition 0 is unavailable/);
  assert.equal(refusal.status, 503);

  await recover();
  await rebuildViews();
  assert.equal(await ledger(), earlier);
  await grant('fourth');
  await backUp();
});

test('the backup restores what the log and the view have lost', async () => {
  const earlier = await ledger();
  await backUp();
  for (const fault of [() => damage('ledger', 'second'), () => remove('log/ledger-0')]) {
    await restartAfter(() => {
      fault();
      remove('views');
    });
    assert.match(await recover(...fromBackup()), /ledger-0 .*RESTORED/);
    assert.equal(await ledger(), earlier);
    await backUp();
  }
});

test('a backup does not continue a log that has given up its last records', async () => {
  await backUp();
  await restartAfter(() => {
    remove('log/ledger-0');
    remove('views');
  });
  assert.match(await recover(), /ledger-0 .*LOST/);
  const pass = await backup.attempt('run', '--once');
  assert.match(pass.err, /ledger-0: a recovery has given up records/);
  assert.notEqual(pass.code, 0);
  await backup.verify();
});

test('a view that is ahead of an unnoticed old copy is kept', async () => {
  const kept = (name) => join(node.dir, name.replace('/', '-'));
  const names = ['log/ledger-0', 'votes'];
  await restartAfter(() => {
    for (const name of names) cpSync(pathOf(name), kept(name), { recursive: true });
  });
  await backUp();
  await grant('fourth');
  const earlier = await ledger();
  await restartAfter(() => {
    for (const name of names) {
      remove(name);
      cpSync(kept(name), pathOf(name), { recursive: true });
    }
  });
  const loss = await namedLoss();
  assert.match(loss, /^log\/ledger-0 is an old copy/);
  const pass = await backup.attempt('run', '--once');
  assert.match(pass.err, /ledger-0 is an old copy, and has lost the records at offsets \d+ to/);
  assert.notEqual(pass.code, 0);
  const produced = await attempt('log', 'produce', 'ledger', '--records=1', '--timeout=1000');
  assert.ok(produced instanceof Error, 'the append is refused');
  await restartAfter(() => {});
  assert.equal(await namedLoss(), loss);

  await recover();
  await rebuildViews();
  assert.equal(await ledger(), earlier);
  await backUp();
  const { out } = await backup.attempt('list');
  assert.match(out, /gap +before .*: the log had lost or deleted records/);
});

test('a backup does not continue a log that has given up an earlier record', async () => {
  await backUp();
  await restartAfter(() => {
    damage('ledger', 'second');
    remove('views');
  });
  assert.match(await recover(), /ledger-0 .*DAMAGED/);
  const pass = await backup.attempt('run', '--once');
  assert.match(pass.err, /ledger-0: a recovery has given up records/);
  assert.notEqual(pass.code, 0);
  await backup.verify();
  backup.target += '-new';
  await backUp();
  await grant('fourth');
  await backUp();
});

const writeUser = (...lines) =>
  kcat(cluster, ['-P', '-t', 'users', '-K:', '-Z'], `${lines.join('\n')}\n`);
const users = async () => (await keysOf(cluster, 'users')).filter((key) => !/^other/.test(key));

/** `gone` shares its batch with `stays`. The backup has both. */
async function backUpUsers() {
  await createCompacted(cluster, 'users', 'segment.ms=100', 'max.compaction.lag.ms=100');
  await python(
    cluster,
    `from confluent_kafka import Producer
p = Producer({'bootstrap.servers': BOOTSTRAP, 'linger.ms': 60000, 'batch.num.messages': 2})
p.list_topics('users')
for key in ('gone', 'stays'):
    p.produce('users', 'value', key, 0)
p.flush()`,
  );
  await backUp();
}

async function removeTombstones() {
  await cluster.cli('topic', 'configure', 'users', '--set', 'delete.retention.ms=0');
  const isGone = async () => {
    await writeUser(`other${Date.now()}:1`);
    return !(await users()).includes('gone');
  };
  await until('the removal of the tombstone', isGone, 120_000, 500);
}

for (const [name, order] of [
  ['has the tombstone', [backUp, removeTombstones]],
  ['has missed the tombstone', [removeTombstones, backUp]],
]) {
  test(`a backup that ${name} restores no deleted key`, async () => {
    await backUpUsers();
    await writeUser('gone:');
    for (const step of order) await step();
    await restartAfter(() => damage('users', 'stays'));
    await cluster.cli('log', 'scrub').catch(() => {});
    assert.match(await recover(...fromBackup()), /users-0 .*RESTORED/);
    assert.deepEqual(await users(), ['stays']);
  });
}

test('an old copy of a compacted log keeps no key that the backup has deleted', async () => {
  await backUpUsers();
  const folder = folderOf('users');
  const old = join(node.dir, 'users');
  await restartAfter(() => cpSync(pathOf(folder), old, { recursive: true }));
  await writeUser('gone:');
  await removeTombstones();
  await backUp();
  await restartAfter(() => {
    remove(folder);
    cpSync(old, pathOf(folder), { recursive: true });
  });
  await recover(...fromBackup());
  assert.deepEqual(await users(), ['stays']);
});

test('a backup that is older than removed tombstones is not used', async () => {
  await backUpUsers();
  await writeUser('gone:');
  await removeTombstones();
  await restartAfter(() => damage('users', 'stays'));
  await cluster.cli('log', 'scrub').catch(() => {});
  assert.match(await recover(...fromBackup()), /users-0 .*OUTDATED.*DAMAGED/);
  assert.deepEqual(await users(), []);
});

test('the view of private supplies lost values and lost erasures', async () => {
  const rules = (channel, text) => cluster.cli('channel', 'set', channel, 'chat_rules', text);
  const settings = () =>
    Promise.all(['ada', 'dan', 'eve'].map((name) => cluster.cli('channel', 'get', name)));
  await cluster.channel('dan');
  await cluster.channel('eve');
  await rules('ada', 'replaced');
  await rules('dan', 'erased');
  const old = join(node.dir, 'private');
  await restartAfter(() => cpSync(pathOf('log/private-0'), old, { recursive: true }));
  await rules('ada', 'changed');
  await rules('dan', '');
  await rules('eve', 'added');
  const earlier = await settings();
  await restartAfter(() => {
    remove('log/private-0');
    cpSync(old, pathOf('log/private-0'), { recursive: true });
  });
  await recover();
  await rebuildViews();
  assert.deepEqual(await settings(), earlier);
});

test('a lost snapshot is written again from the view', async () => {
  const earlier = await ledger();
  await restartAfter(() => remove('log/ledger-0'));
  await recover();
  for (const partition of [0, 1]) {
    await restartAfter(() => remove(`log/weir.snapshots-${partition}`));
    await recover();
    await rebuildViews();
    assert.equal(await ledger(), earlier);
  }
});

test('consumers get an error at a gap, and continue after the recovery', async () => {
  const admin = kafkajs(cluster).admin();
  await admin.createTopics({ topics: [{ topic: 'orders', numPartitions: 1 }] });
  await admin.disconnect();
  for (const line of ['apple', 'banana', 'cherry']) {
    await kcat(cluster, ['-P', '-t', 'orders'], `${line}\n`);
  }
  const consume = () => kcat(cluster, ['-C', '-e', '-t', 'orders']);
  const inGroup = () => cluster.cli('log', 'consume', 'orders', '--group', 'packers');
  await inGroup();
  await restartAfter(() => damage('orders', 'banana'));
  await assert.rejects(consume(), /Invalid message/);
  await backUp();
  assert.match(await recover(), /orders-0 .*DAMAGED/);
  assert.equal(await consume(), 'apple\ncherry\n');

  await kcat(cluster, ['-P', '-t', 'orders'], 'date\n');
  assert.equal(await inGroup(), 'date\n');
  await restartAfter(() => damage('groups', 'packers'));
  await backUp();
  await until('the effect of the gap', async () =>
    /groups-0.*so its consumer groups and transactions wait/.test(await namedLoss()),
  );
  await recover();
  await kcat(cluster, ['-P', '-t', 'orders'], 'elder\n');
  assert.equal(await inGroup(), 'elder\n');
});

test('without meta it serves, until the whole node is recovered', async () => {
  await restartAfter(() => remove('log/meta-0'));
  assert.match(await namedLoss(), /`weir cluster recover`$/);
  await grant('fourth');
  await node.get('/readyz');
  const earlier = await ledger();
  await recover();
  assert.equal(await ledger(), earlier);
});

test('a wrong name or a wrong backup changes nothing', async () => {
  const earlier = await ledger();
  await backUp();
  await restartAfter(async () => {
    const refusal = async (...args) =>
      (await attempt('cluster', 'recover', '--yes', ...args)).stderr;
    assert.match(await refusal('--partition', 'ledger-1'), /no such partition/);
    assert.match(await refusal('--partition', 'meta-0'), /without --partition/);
    assert.match(await refusal(...fromBackup()), /--key needs --partition/);
    await cluster.cli('cluster', 'recover', '--yes');
    assert.match(await refusal('--partition', 'ledger-0', ...fromBackup()), /backup is of cluster/);
  });
  assert.equal(await ledger(), earlier);
});

test('a start after a crash shows no earlier state of a channel', async () => {
  const path = '/api/channels/ada';
  const titleAt = async () => {
    const response = await fetch(node.inner + path).catch(() => undefined);
    if (!response || response.status === 503) return undefined;
    return `${response.status} ${(await response.json()).title}`;
  };
  await restartAfter(() => {}); // a stop stores the views
  for (let i = 0; i <= 100; i++) await cluster.admin('POST', path, { title: `show ${i}` });
  await node.kill('SIGKILL');
  node.start();
  let title;
  while (title === undefined && !node.ended) title = await titleAt();
  assert.equal(title, '200 show 100');
});
