// A node of the format 2 release founds a cluster with newer ones, and another one joins later.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { Cluster, until, weir } from '../lib/cluster.mjs';
import { format2Program, format3Program } from '../lib/released.mjs';

const CONFIG = [
  'node.roles = log',
  'log.topic = meta partitions=1',
  'log.topic = groups partitions=1',
].join('\n');
let cluster;

const logs = () => cluster.nodes.map((node) => readFileSync(node.log, 'utf8')).join('');
const status = () => cluster.cli('cluster', 'status').catch(({ stdout }) => stdout);

async function restart(node, program) {
  await node.kill('SIGTERM');
  node.program = program;
  node.start();
}

before(async () => {
  const prepare = (node) =>
    Object.assign(node, { program: node.name === 'n3' ? format2Program() : weir });
  cluster = await Cluster.start(CONFIG, undefined, 3, { prepare, direct: 'it has no viewers' });
});
after(() => cluster?.stop());

test('the new formats begin when the older founder is upgraded', async () => {
  assert.doesNotMatch(logs(), / (log_level_raised|node_too_old) /);
  await restart(cluster.nodes[2], weir);
  await until('the level', () => / log_level_raised /.test(logs()));
  await until('a topic', async () => {
    await cluster.cli('topic', 'create', 'orders').catch(() => {});
    return /orders/.test(await cluster.cli('topic', 'list'));
  });
});

test('an older node that is added takes no part until it is upgraded', async () => {
  const node = await cluster.newNode('n4', CONFIG);
  node.program = format2Program();
  node.start();
  await until('its start', () => node.healthy());
  const add = ['cluster', 'add', 'n4', 'id=4', ...node.addresses(), '--timeout', '60000', '--wait'];
  await assert.rejects(cluster.cli(...add), { stderr: /node n4: its version can't store/ });
  await until('its line', async () => /^n4 +TOO OLD: /m.test(await status()));
  assert.match(logs(), / node_too_old node=n4 /);
  assert.doesNotMatch(logs(), / member_changes .* id=4 /);

  await restart(node, weir);
  await until('its first replica', () => / member_changes .* id=4 /.test(logs()));
  assert.doesNotMatch(logs(), /created without the topics/);
  await cluster.cli('cluster', 'balance', '--wait', '--timeout', '120000');
});

test('a node that returns to 0.3 takes no part until it is upgraded again', async () => {
  const node = cluster.nodes[2];
  await until('the finalization', () => cluster.cli('cluster', 'finalize'));
  assert.match(logs(), / log_level_raised level=4/);
  await restart(node, format3Program());
  await until('its line', async () => /^n3 +TOO OLD: /m.test(await status()));
  await restart(node, weir);
  await until('its return', () => node.get('/readyz'));
  assert.doesNotMatch(await status(), /TOO OLD/);
});
