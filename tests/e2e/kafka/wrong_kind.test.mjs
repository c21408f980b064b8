// A node whose log.own_topics does not fit the cluster joins it, and becomes its controller.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';

const SITE = 'node.roles = log';
const RECORDS = `${SITE}\nlog.own_topics = no`;
const WAIT = ['--wait', '--timeout', '120000'];

test('it does not make a site of a cluster for records only', async (t) => {
  const cluster = await Cluster.start(RECORDS, undefined, 1, { direct: 'it has no viewers' });
  t.after(() => cluster.stop());
  const node = await cluster.newNode('n2', SITE);
  const log = () => readFileSync(node.log, 'utf8');
  node.start();
  await until('its start', () => node.healthy());
  await cluster.cli('cluster', 'add', 'n2', 'id=2', ...node.addresses(), ...WAIT);
  await cluster.cli('cluster', 'drain', 'n1', '--shrink', ...WAIT);
  await cluster.cli('topic', 'create', 'orders');
  await until('the new controller', () => / topic_created /.test(log()));
  assert.match(log(), / topic_line_ignored .*write log.own_topics = no/);
  assert.doesNotMatch(log(), / topic_added /);

  await node.kill('SIGTERM');
  node.start();
  await until('its refusal', () => /this node is configured for a site/.test(log()));
});
