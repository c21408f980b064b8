// The export of an account, and what becomes of an upload's disabled tracks.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { inspect, launch, openAs, openPage } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { probe } from '../lib/media.mjs';
import { Member, OPEN_SITE, PASSWORD } from '../lib/members.mjs';
import { stream } from '../lib/recording.mjs';
import { account } from '../lib/room.mjs';
import { totp, TOTP_STEP_MS } from '../lib/totp.mjs';
import { H264, makeFile, PICTURE, SOUND, uploader } from '../uploads/upload.mjs';

let cluster, node, browser, mara, id;

before(async () => {
  cluster = await Cluster.start(OPEN_SITE, undefined, 1, { https: true });
  [node] = cluster.nodes;
  browser = await launch();
  mara = await uploader(cluster, 'mara');
  const file = await makeFile(cluster.dir, 'a.mov', `${PICTURE} ${SOUND} -t 2 ${H264}`);
  file[file.lastIndexOf('tkhd') + 7] &= ~1;
  id = await mara.send(file, { metadata: { title: 'Concert' } });
});
after(async () => {
  await browser.close();
  await cluster.stop();
});

async function downloaded(page, control) {
  const [download] = await Promise.all([page.waitForEvent('download'), control.click()]);
  return JSON.parse(readFileSync(await download.path(), 'utf8'));
}

test('disabled audio is not published, and the owner is told', async (t) => {
  const upload = await mara.ended(id);
  assert.equal(upload.warning, 'audio_disabled');
  assert.ok(upload.original, 'the file with the audio is kept');
  assert.equal((await probe((await mara.published(id)).of('source'))).audio, undefined);
  const page = await openAs(t, browser, node, mara.owner, '/-/go-live');
  await openPage(page, 'videos');
  const warning = page.getByText('the recording has no audio');
  await warning.waitFor();
  await inspect(page, 'disabled-track');
  await page.use('Accept');
  await warning.waitFor({ state: 'detached' });
});

test('only operators export others, with titles, chapters and URLs of recordings', async (t) => {
  await cluster.admin('POST', '/api/admin/channels/mara', { title: 'Rehearsal' });
  const encoder = stream(node, mara.key, 60, { burst: 2 });
  const { broadcast } = await mara.live(1);
  await until('a chapter', async () => (await mara.timeline(broadcast)).chapters.length > 0);
  await encoder.stop();
  const boss = await account(cluster, 'boss');
  await cluster.admin('PUT', '/api/admin/users/boss/role', { role: 'staff' });
  const { token } = await cluster.create('/api/admin/users/boss/tokens', {
    scopes: ['admin', 'account'],
  });
  const headers = { authorization: `Bearer ${token}` };
  assert.equal((await node.fetch('/api/admin/users/mara/export', { headers })).status, 403);
  await cluster.admin('PUT', '/api/admin/users/boss/role', { role: 'operator' });
  await cluster.cli('user', 'suspend', 'mara');
  const page = await openAs(t, browser, node, { ...boss, token }, '/-/admin/users');
  await page.getByRole('row', { name: 'mara' }).getByRole('button').click();
  const data = await downloaded(page, page.getByText('Download the user’s data'));
  const [show, one] = data.channel_data.mara.broadcasts;
  assert.deepEqual([data.user, data.role, one.title], ['mara', '', 'Concert']);
  assert.equal(show.chapters[0].title, 'Rehearsal');
  assert.equal(new URL(one.url).pathname, `/mara/vod/${id}`);
  const [action] = (await cluster.admin('GET', '/api/admin/actions')).actions;
  assert.deepEqual([action.action, action.by, action.user], ['export_user', 'boss', 'mara']);
  assert.equal(JSON.parse(await cluster.cli('user', 'export', 'mara')).user, 'mara');
});

test('a suspended user needs the password and the second factor, and gets no log-in', async () => {
  const dora = await Member.streamer(cluster, 'dora');
  const { secret } = await dora.must('POST', '/api/me/factor');
  const now = Date.now();
  await dora.must('POST', '/api/me/factor/confirm', { code: totp(secret, now) });
  await cluster.cli('user', 'suspend', 'dora');
  await until('the refusal', async () => (await dora.ask('GET', '/api/me/export')).status === 401);
  const ask = (more, headers) =>
    dora.ask('POST', '/api/export', { name: 'dora', password: PASSWORD, ...more }, headers);
  const code = totp(secret, now + TOTP_STEP_MS);
  assert.equal((await ask({ code, password: 'another one' })).status, 401);
  assert.equal((await ask({ name: 'nobody' })).status, 401);
  assert.equal((await ask({ code }, { origin: 'https://example.org' })).status, 403);
  assert.equal((await ask()).error, 'code_required');
  const data = await ask({ code });
  assert.deepEqual(Object.keys(data.channel_data), ['dora']);
  assert.equal(data.headers['set-cookie'], undefined);
});

test('the log-in screen offers a suspended user the data', async (t) => {
  await Member.join(cluster, 'ivan');
  await cluster.cli('user', 'suspend', 'ivan');
  const page = await openAs(t, browser, node, undefined, '/-/login', {
    viewport: { width: 360, height: 800 },
  });
  const fill = async (form) => {
    await form.locator('[name=name]').fill('ivan');
    await form.locator('[name=password]').fill(PASSWORD);
  };
  await fill(page);
  await page.keyboard.press('Enter');
  await page.use('Your data');
  await fill(page.getByRole('dialog'));
  await inspect(page, 'suspended-export');
  assert.equal(
    (await downloaded(page, page.getByRole('button', { name: 'Download' }))).user,
    'ivan',
  );
});
