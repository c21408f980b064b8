// What a full account can still do, the question before a limit erases, and the disk's reserve.
import assert from 'node:assert/strict';
import { appendFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { inspect, launch, openAs } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { SMALL } from '../lib/recording.mjs';
import { ffmpeg, H264, makeFile, MIB, TUS, uploader } from '../uploads/upload.mjs';

const SETTINGS = '/api/admin/site/settings';
const GRAY = '-f lavfi -i color=gray:s=32x32';
let cluster, browser, mara, recordings;

before(async () => {
  cluster = await Cluster.start(SMALL, undefined, 1, { direct: 'it restarts its only home' });
  browser = await launch();
  mara = await uploader(cluster, 'mara');
  const rate = '-b:v 8M -maxrate 8M -bufsize 1M -x264-params nal-hrd=cbr'; // 8 MB
  const file = await makeFile(cluster.dir, 'a.ts', `${GRAY}:r=10 -t 8 ${H264} ${rate}`);
  recordings = [await mara.send(file), await mara.send(file), await mara.send(file)];
  for (const id of recordings) await mara.published(id);
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

const setBudget = (mib) => cluster.admin('PUT', SETTINGS, { account_mib: mib });
const useOf = (user) => cluster.admin('GET', `/api/admin/users/${user}/storage`);

test('the default budget begins when a second account has a channel', async () => {
  assert.equal((await useOf('mara')).budget_bytes, null);
  await uploader(cluster, 'eli');
  assert.ok((await useOf('mara')).budget_bytes > 0);
});

test('a conversion that outgrows the account is refused', async () => {
  const teo = await uploader(cluster, 'teo');
  await setBudget('1');
  const words = `${GRAY}:r=5 -f lavfi -i anoisesrc -t 90 ${H264} -c:a mp3 -b:a 32k`;
  const upload = await teo.ended(await teo.send(await makeFile(cluster.dir, 'b.mkv', words)));
  assert.match(upload.message, /storage of the account/);
  assert.equal((await useOf('teo')).bytes, 0);
});

test('captions and pictures count, but cues after the end stay out of the log', async () => {
  const ida = await uploader(cluster, 'ida');
  const words = `${GRAY}:r=4 -t 600 ${H264} -g 36`;
  const id = await ida.send(await makeFile(cluster.dir, 'c.mp4', words));
  await ida.published(id);
  const picture = await ffmpeg(`${GRAY} -frames:v 1 -f mjpeg -`);
  assert.equal((await ida.owner.api('PUT', '/api/me/picture', picture)).status, 200);
  assert.ok((await useOf('ida')).log_bytes > 0);

  const time = (s) => new Date(s * 1000).toISOString().slice(11, 23);
  const cue = (_, i) => `${time(2 * i)} --> ${time(2 * i + 1)}\n${'a'.repeat(990)}\n`;
  const file = Buffer.from(`WEBVTT\n\n${Array.from({ length: 600 }, cue).join('\n')}`);
  const put = () => ida.ask('PUT', `/broadcasts/${id}/captions/en`, file);
  for (let i = 0; i < 27; i++) assert.equal((await put()).skipped, 300); // 300 kB each
  assert.equal((await put()).error, 'log_full');
  await setBudget('');
  assert.equal((await put()).cues, 300);
});

test('a recorded loop plays on without a recording once the account is full', async () => {
  const lou = await uploader(cluster, 'lou');
  const rate = '-b:v 4M -maxrate 4M -bufsize 1M -x264-params nal-hrd=cbr';
  const id = await lou.send(
    await makeFile(cluster.dir, 'd.ts', `${GRAY}:r=10 -t 4 ${H264} ${rate}`),
  );
  await lou.published(id);
  await setBudget('3');
  const start = new Date().toISOString().slice(0, 16);
  const rerun = { recordings: [id], loop: true, record: true };
  const event = await lou.must('POST', '/schedule', {
    title: 'Loop',
    start,
    zone: 'UTC',
    minutes: 60,
    ...rerun,
  });
  const reason = async () => (await lou.must('GET', '/health')).refusal?.reason;
  await until('the notice', async () => /without being recorded/.test(await reason()));
  const running = async () => {
    const { broadcasts } = await lou.must('GET', '/broadcasts');
    return broadcasts.length > 2 && broadcasts.find((b) => b.live);
  };
  const { broadcast } = await until('the division', running);
  const { bytes } = await useOf('lou');
  const length = async () => (await lou.timeline(broadcast)).duration_ms;
  const from = await until('video', length);
  await until('more video', async () => (await length()) > from);
  assert.equal((await useOf('lou')).bytes, bytes);
  const cue = { language: 'en', id: 'one', text: 'a'.repeat(1000) };
  const isCharged = async () =>
    (await lou.ask('POST', '/captions', cue)) && (await useOf('lou')).log_bytes > 0;
  await until('a charge for long cues', isCharged, 120_000, 20);
  await lou.must('DELETE', `/schedule/${event.id}`);
  await cluster.admin('PUT', '/api/admin/channels/lou/storage', { quota_mib: 1000 });
  assert.equal((await useOf('lou')).budget_bytes, 1000 * MIB);
  await setBudget('');
});

/** Saves the field's form, and returns the question. */
async function save(page, label, value, reply) {
  const field = page.getByLabel(label);
  await field.fill(value);
  page.removeAllListeners('dialog');
  const question = page.waitForEvent('dialog').then(async (dialog) => {
    await dialog[reply]();
    return dialog.message();
  });
  await page.getByRole('button', { name: 'Save' }).click();
  return question;
}

test('the forms count what a limit erases, and save it only after a confirmation', async (t) => {
  const [node] = cluster.nodes;
  assert.equal((await mara.owner.api('GET', '/api/admin/storage/preview')).status, 403);
  assert.equal((await mara.owner.api('GET', '/api/channels/ida/storage/preview')).status, 403);
  assert.equal((await mara.must('GET', '/storage/preview?retain_days=1')).recordings, 0);
  await cluster.admin('PUT', '/api/admin/users/mara/role', { role: 'operator' });
  const { token } = await cluster.create('/api/admin/users/mara/tokens', { scopes: ['session'] });
  const page = await openAs(t, browser, node, { name: 'mara', token }, '/-/admin/policy');
  const label = 'Storage per channel, GiB';
  assert.match(await save(page, label, '0.002', 'dismiss'), /erases 3 recordings.*ten minutes/);
  await page.getByText('no limit with object storage or while one account').waitFor();
  await inspect(page, 'quotas');

  await page.goto(`${node.http}/-/go-live/mara/storage`);
  await page.getByText(/All channels of mara: 2\d MiB of/).waitFor();
  await inspect(page, 'storage');
  assert.match(await save(page, 'GiB to keep', '0.01', 'dismiss'), /erases 2 recordings/);
  const limits = await mara.must('GET', '/storage');
  assert.deepEqual([limits.quota_mib, limits.retain_mib], [0, 0]);
  assert.match(await save(page, 'GiB to keep', '0.02', 'accept'), /erases 1 recording /);
  const left = async () => (await mara.must('GET', '/broadcasts')).broadcasts.length;
  await until('the erasure', async () => (await left()) === 2);
});

test('only live video takes the reserve', async () => {
  const [node] = cluster.nodes;
  const noa = await uploader(cluster, 'noa');
  const begun = await noa.create(MIB);
  await node.kill('SIGTERM');
  appendFileSync(node.config, '\nmedia.live_reserve_mib = 4000000000\n');
  node.start();
  await until('a full disk', async () => (await noa.patch(begun, 0, 'abc')).status === 507);
  const refusal = await noa.request('POST', '', { ...TUS, 'upload-length': 1 });
  assert.deepEqual([refusal.status, (await refusal.json()).error], [413, 'disk_space']);
  assert.ok((await noa.record(4)).duration_ms > 0);
});
