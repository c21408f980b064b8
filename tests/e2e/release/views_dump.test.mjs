// weir views dump: on the data folders of all releases, and beside a running node.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { Cluster, weir } from '../lib/cluster.mjs';
import { goldenPath } from '../lib/released.mjs';
import { ReleasedData } from '../lib/released_data.mjs';

const releases = [2, 3, 4, 5].map((format) => new ReleasedData(format));
const [v2, v3, v4, v5] = releases.map(({ folder }) => folder);
execFileSync('tar', ['-xJf', goldenPath('data-v1.tar.xz'), '-C', v2]);
const v1 = join(v2, 'data-v1');
after(() => releases.forEach((data) => data.remove()));

function dump(args, status = 0) {
  const options = { encoding: 'utf8', maxBuffer: 1 << 28 };
  const result = spawnSync(weir, ['views', 'dump', ...args], options);
  assert.equal(result.status, status, result.stderr);
  return result;
}

function entries(args) {
  const lines = dump([...args, '--json']).stdout.split('\n');
  return lines.filter(Boolean).map((line) => JSON.parse(line));
}

const dataOf = (folder, node = 'n1') => ['--data', join(folder, node, 'data')];
const filesIn = (folder) => String(execFileSync('find', [folder, '-printf', '%p %s %T@\n']));

test('every key of every release has a table, and no file changes', () => {
  for (const folder of [v1, v2, v3, v4, v5]) {
    const files = filesIn(folder);
    const { tables } = JSON.parse(dump([...dataOf(folder), '--json']).stdout);
    const count = tables.reduce((sum, table) => sum + table.entries, 0);
    assert.ok(count > 0);
    assert.equal(entries([...dataOf(folder), '*']).length, count);
    assert.equal(filesIn(folder), files);
  }
});

test('entries have named parts and decoded values', () => {
  const points = entries([...dataOf(v4), 'chat_points']);
  assert.ok(points.some(({ key, value }) => key.channel === 'mara' && value.points > 0));
});

test('no hash or sealed value is printed', () => {
  const all = entries([...dataOf(v4), '*']);
  const assertHidden = (name, select) => {
    const shown = all.filter(({ table }) => table === name).map(select);
    assert.deepEqual([...new Set(shown)], ['(hidden)'], name);
  };
  for (const name of ['channels', 'audiences', 'relays']) {
    assertHidden(`account_${name}`, ({ value }) => value);
  }
  for (const name of ['passwords', 'factors', 'emails', 'restreams', 'webhooks', 'sealing_keys']) {
    assertHidden(`private_${name}`, ({ value }) => value);
  }
  for (const name of ['mailboxes', 'sso_links', 'reports']) {
    assertHidden(`private_${name}`, ({ key }) => key.name);
  }
  assertHidden('account_tokens', ({ key }) => key.token);
  assertHidden('private_settings', ({ value }) => value);
});

test('a node that lacks partitions says so', () => {
  assert.match(dump(dataOf(v3, 'n4')).stderr, /has \d+ of \d+ partitions of chat/);
  assert.equal(dump(dataOf(v4)).stderr, '');
});

test('a wrong table or folder is explained', () => {
  assert.match(dump([...dataOf(v4), 'passwords'], 2).stderr, /no table[^]*private_passwords/);
  assert.match(dump(['--data', v4], 1).stderr, /expected the data folder/);
});

test('a running node shows its newest changes, and a stopped one the same', async (t) => {
  const cluster = await Cluster.start('', undefined, 1, { direct: 'it has no viewers' });
  t.after(() => cluster.stop());
  const [node] = cluster.nodes;
  const config = ['--config', node.config];
  const users = () => entries([...config, 'account_users']).map(({ key }) => key.user);
  await cluster.user('ada');
  assert.deepEqual(users(), ['ada']);
  await cluster.user('bob');
  assert.match(dump(config).stdout, /^accounts +account_users +2 +\d+$/m);
  assert.equal(dump(config).stderr, '');
  assert.match(dump(['--data', join(node.dir, 'data')]).stderr, /last minute may be missing/);
  await node.kill('SIGTERM');
  assert.deepEqual(users(), ['ada', 'bob']);
});
