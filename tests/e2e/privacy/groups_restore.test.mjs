// A group's links after a restore to an earlier time.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { Person } from '../lib/people.mjs';
import { Backup } from '../lib/restore.mjs';
import { account } from '../lib/room.mjs';

const JOIN = '/api/me/memberships';

test('a removal outlasts a restore to before the addition, but not the account', async (t) => {
  const site = await Cluster.start('', undefined, 1);
  t.after(() => site.stop());
  const [fay, gus] = [await account(site, 'fay'), await account(site, 'gus')];
  const owner = await account(site, 'mara');
  const { id } = await site.admin('POST', '/api/admin/groups', { name: 'choir', owner: 'mara' });
  const { invitation } = await site.admin('POST', `/api/admin/groups/${id}/invitations`, {});
  const backup = await Backup.make(site, site.dir);
  await backup.pass();
  const timeMs = Math.ceil(Date.now() / 1000) * 1000;
  await until('the next second', () => Date.now() > timeMs);
  for (const { name } of [fay, gus]) {
    assert.ok((await owner.api('PUT', `/api/me/groups/${id}/members`, Buffer.from(name))).ok);
  }
  await backup.pass();

  const args = ['--time', new Date(timeMs).toISOString()];
  const restored = await backup.restore({ nodes: 1, args });
  t.after(() => restored.stop());
  const click = ({ token }) =>
    new Person(restored).ask('POST', JOIN, { invitation }, { authorization: `Bearer ${token}` });
  await until('a member', async () => (await click(gus)).joined);
  assert.equal((await click(fay)).error, 'removed_member');
  await restored.cli('user', 'delete', 'fay');
  await restored.cli('user', 'reuse', 'fay');
  const namesake = await restored.create('/api/admin/users/fay/tokens', { scopes: ['account'] });
  assert.equal((await click(namesake)).joined, true);
});
