// A list is whole, or its request fails. across.test.mjs has the cases of a divided cluster.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Child } from '../lib/child.mjs';
import { Cluster, until, weir } from '../lib/cluster.mjs';

let cluster;
before(async () => {
  cluster = await Cluster.start('homes.divide = no');
});
after(() => cluster?.stop());

test('a command fails when an older node sends a part of a list', async (t) => {
  const part = JSON.stringify({ subs: [], channels: [], broadcasts: [], incomplete: true });
  const older = createServer((_, response) => response.end(part)).listen(0, '127.0.0.1');
  t.after(() => older.close());
  await once(older, 'listening');
  const secret = join(cluster.dir, 'secret');
  writeFileSync(secret, cluster.secret);
  const options = ['--http', `127.0.0.1:${older.address().port}`, '--secret-file', secret];
  for (const subject of ['sub', 'trash']) {
    const child = new Child(weir, [subject, 'list', ...options]);
    assert.notEqual((await child.ended).code, 0);
    assert.match(child.err, /a part of the list is unavailable/);
  }
});

test("without a quorum, the last node has the operator's whole lists", async () => {
  await cluster.create('/api/admin/users', { name: 'mara' });
  await cluster.create('/api/admin/channels', { name: 'river', owner: 'mara' });
  await cluster.admin('POST', '/api/admin/subs', { user: 'mara', channel: 'river', key: 'one' });
  const names = ['subs', 'subs?user=mara', 'subs?limit=5', 'payments', 'trash/broadcasts'];
  const lists = () => Promise.all(names.map((name) => cluster.admin('GET', `/api/admin/${name}`)));
  const expected = await lists();
  assert.equal(expected[0].subs.length, 1);
  await assert.rejects(cluster.admin('GET', '/api/admin/subs?partial=2'), /400/);

  for (const node of cluster.nodes.slice(1)) await node.kill();
  assert.deepEqual(await until('the lists', lists), expected);
  assert.match(await cluster.cli('sub', 'list'), /mara/);
});
