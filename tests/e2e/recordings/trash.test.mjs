// Recordings and channels in the trash: hidden, restored with everything, or erased.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { inspect, launch, openAs, openPage } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import * as homes from '../lib/homes.mjs';
import { Member, OPEN_SITE, PASSWORD } from '../lib/members.mjs';
import { erased, kept, samples, SMALL, statusOf, studio } from '../lib/recording.mjs';

const CONFIG = `${SMALL.replace('chat.rate_ms = 0', '')}${OPEN_SITE}`;
let cluster, browser, n1, mara, owner, olga, one, all;

async function streamer(name) {
  const member = await Member.streamer(cluster, name);
  const api = (method, path, body) =>
    n1.fetch(path, {
      method,
      headers: { Authorization: `Bearer ${member.token}` },
      body: JSON.stringify(body),
    });
  return studio(cluster, name, Object.assign(member, { api }));
}

before(async () => {
  cluster = await Cluster.start(CONFIG);
  [n1] = cluster.nodes;
  browser = await launch();
  mara = await streamer('mara');
  ({ owner } = mara);
  olga = await Member.join(cluster, 'olga');
  await cluster.admin('PUT', '/api/admin/users/olga/role', { role: 'operator' });
  one = await mara.record(14, { rate: 16 });
  all = await samples(n1, one);
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

async function everywhere(path, ...statuses) {
  for (const node of cluster.nodes)
    await until(`${statuses} for ${path}`, async () =>
      statuses.includes(await statusOf(node, path)),
    );
}
const listed = async (name = 'mara') =>
  (await n1.json(`/api/channels/${name}/broadcasts`)).broadcasts.map((b) => b.broadcast);
const inTrash = async () => JSON.parse(await cluster.cli('trash', 'list', '--json'));

async function restartAll(config) {
  if (cluster.away) return homes.restartAll(cluster, { config });
  await Promise.all(cluster.nodes.map((node) => node.kill('SIGTERM')));
  for (const node of cluster.nodes) {
    cluster.rewrite(node, config);
    node.start();
  }
  return cluster.settled();
}

test('the page moves a recording to the trash, and brings it back with its export', async (t) => {
  const { broadcast } = one;
  const clip = await mara.must('POST', '/clips', {
    broadcast,
    title: 'a',
    from_ms: 0,
    to_ms: 6000,
  });
  const download = await mara.exported(broadcast);
  const page = await openAs(t, browser, n1, owner, '/-/go-live/mara/broadcasts', {
    viewport: { width: 390, height: 844 },
  });
  await page.getByLabel('Select the shown videos').check();
  await page.use('Delete');
  await page.getByText('from the trash for 7 days').waitFor();
  await page.getByRole('button', { name: 'Move to the trash' }).click();
  await page.getByRole('dialog').waitFor({ state: 'detached' });
  await openPage(page, 'trash');
  await page.getByText('Kept until').waitFor();
  await inspect(page, 'trash');

  const hidden = all.filter((s) => s.from >= 6 || s.path.endsWith('.jpg')).map((s) => s.path);
  const paths = [
    one.playlist,
    one.thumbnail,
    download,
    `/mara/vod/${broadcast}`,
    `/api/channels/mara/broadcasts/${broadcast}/timeline`,
  ];
  for (const path of [...paths, ...hidden]) await everywhere(path, 404, 410);
  await everywhere(clip.download, 200);
  assert.deepEqual(await listed(), []);
  const range = { broadcast, title: 'b', from_ms: 6000, to_ms: 12_000 };
  assert.equal((await mara.ask('POST', '/clips', range)).status, 404);
  const { bytes, trash_bytes: trashed } = await mara.must('GET', '/storage');
  assert.ok(bytes === 0 && trashed > 0);
  await mara.must('DELETE', `/clips/${clip.clip}`);

  await page.use('Restore');
  for (const path of paths) await everywhere(path, 200);
  await kept(cluster, all);
  assert.deepEqual(await inTrash(), { channels: [], broadcasts: [] });
});

test('the owner can not restore what the staff has removed; strangers can do nothing', async () => {
  const path = `/trash/${one.broadcast}`;
  assert.equal((await mara.ask('DELETE', path)).status, 404);
  await mara.must('PUT', path);
  await cluster.cli('broadcast', 'trash', 'mara', one.broadcast);
  await mara.must('PUT', path);
  assert.equal((await mara.ask('POST', `${path}/restore`)).status, 403);
  const stranger = await Member.join(cluster, 'rook');
  for (const method of ['PUT', 'DELETE']) {
    assert.equal((await stranger.ask(method, `/api/channels/mara${path}`)).status, 403);
  }
  await cluster.cli('trash', 'restore', 'mara', one.broadcast);
  await everywhere(one.playlist, 200);
});

test('a deleted channel comes back with its video, chat, key and subscribers', async (t) => {
  await (await owner.chat(t, 'mara')).send('Before the mistake');
  await cluster.cli('sub', 'grant', 'olga', 'mara', '--tier', '1', '--key', 'one');
  assert.match(await cluster.cli('channel', 'delete', 'mara'), /weir trash restore mara$/m);
  for (const path of ['/mara', '/api/channels/mara', one.playlist]) await everywhere(path, 404);
  assert.deepEqual((await owner.must('GET', '/api/me')).channels, []);
  assert.equal((await mara.ask('POST', '', { title: 'x' })).error, 'deleted');
  assert.equal((await owner.ask('POST', '/api/admin/trash/channels/mara/restore', {})).status, 403);
  await assert.rejects(cluster.cli('channel', 'restore', 'mara'), { stderr: /weir trash restore/ });
  await assert.rejects(cluster.cli('channel', 'owner', 'mara', 'olga'), { stderr: /in the trash/ });
  await assert.rejects(cluster.cli('trash', 'restore', 'mara', one.broadcast), { stderr: /first/ });

  const page = await openAs(t, browser, n1, olga, '/-/admin/channels');
  await page
    .getByRole('region', { name: 'Channels in the trash' })
    .getByRole('button', { name: 'Restore' })
    .click();
  await page.getByRole('dialog').getByLabel('Reason').fill('A mistake');
  await page.keyboard.press('Enter');
  await everywhere('/api/channels/mara', 200);
  await kept(cluster, all);
  assert.equal((await n1.json('/api/channels/mara')).subscribers, 1);
  const room = await owner.chat(t, 'mara');
  room.say({ type: 'history', room: 'mara' });
  assert.match(JSON.stringify(await room.sees('history')), /Before the mistake/);
  await mara.record(4);
});

test('above its quota, a channel loses its trash before an older recording', async () => {
  const newer = await mara.record(32, { rate: 24 });
  const gone = await samples(n1, newer);
  await mara.must('PUT', `/trash/${newer.broadcast}`);
  const { bytes, trash_bytes: trashed } = await mara.must('GET', '/storage');
  const mib = Math.ceil(bytes / 2 ** 20);
  assert.ok(bytes + trashed > mib * 2 ** 20);
  await cluster.admin('PUT', '/api/admin/channels/mara/storage', { quota_mib: mib });
  await erased(cluster, gone);
  assert.equal((await listed()).length, 2);
  assert.equal((await mara.ask('POST', `/trash/${newer.broadcast}/restore`)).status, 404);
});

test('the deletion of an account erases its trash', async () => {
  const gil = await streamer('gil');
  const own = await gil.record(4);
  const gone = await samples(n1, own);
  await gil.must('PUT', `/trash/${own.broadcast}`);
  await cluster.cli('channel', 'delete', 'gil');
  await gil.owner.must('DELETE', '/api/me', { password: PASSWORD });
  await erased(cluster, gone);
  assert.deepEqual(await inTrash(), { channels: [], broadcasts: [] });
});

test('the trash expires, and a shorter time spares earlier deletions', async () => {
  const [second] = await listed();
  await mara.must('PUT', `/trash/${second}`);
  await restartAll(`${CONFIG}\ntrash.keep_ms = 1s`);
  await until(
    'the setting',
    async () => (await mara.must('GET', '/storage')).trash_keep_ms === 1000,
  );
  await mara.must('PUT', `/trash/${one.broadcast}`);
  await erased(cluster, all);
  assert.deepEqual(
    (await inTrash()).broadcasts.map((b) => b.broadcast),
    [second],
  );

  assert.match(await cluster.cli('trash', 'empty'), /^recordings erased: 1,/);

  await cluster.cli('channel', 'delete', 'mara');
  await until('the closing', async () => (await n1.json('/api/channels/mara')).closed);
  assert.deepEqual(await inTrash(), { channels: [], broadcasts: [] });
  await cluster.cli('replay', '--verify');
});
