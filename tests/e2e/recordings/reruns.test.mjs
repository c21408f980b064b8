// Scheduled recordings: the API, the commands and the page, other inputs, and failures.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { inspect, launch, openAs, playerState } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { allLogs, allNodes } from '../lib/homes.mjs';
import { probe } from '../lib/media.mjs';
import { filesIn, FPS, SMALL, stream, studio } from '../lib/recording.mjs';
import { loopOf, minuteOf, offAir, onAir } from './rerun.mjs';
import { account } from '../lib/room.mjs';
import { Camera, footage } from '../pull/camera.mjs';
import { Receiver } from '../site/receiver.mjs';

let cluster, node, receiver, mara, one;
before(async () => {
  receiver = await Receiver.open();
  cluster = await Cluster.start(
    `${SMALL}pull.hosts = 127.0.0.1\nmedia.window_segments = 4\nwebhooks.hosts = ${receiver.host}`,
  );
  [node] = cluster.nodes;
  mara = await studio(cluster, 'mara');
  one = await mara.record(6);
});
after(async () => {
  receiver?.close();
  await cluster?.stop();
});

const listed = async () => (await node.json('/api/channels/mara/broadcasts')).broadcasts;
const hasFiles = (id) =>
  allNodes(cluster).some((n) => filesIn(join(n.dir, 'data/store')).some((f) => f.includes(id)));

/** Deletes all events. */
async function clear() {
  const { events } = await cluster.admin('GET', '/api/admin/channels/mara/schedule');
  for (const { id } of events) await mara.must('DELETE', `/schedule/${id}`);
  await offAir(node, 'mara');
}

test('only the team schedules recordings, and sees which', async (t) => {
  t.after(clear);
  const later = loopOf([one], { start: '2090-03-01T19:00' });
  const event = await mara.must('POST', '/schedule', later);
  for (const [members, message] of [
    [{ recordings: ['0123456789abcdef'] }, /no finished recording/],
    [{ recordings: ['best'] }, /16 hex digits/],
    [{ recordings: Array(51).fill(one.broadcast) }, /at most 50/],
    [{ recordings: [] }, /need at least one/],
    [{ loop: false, minutes: 1441 }, /1 to 1440/],
  ]) {
    const answer = await mara.ask('PUT', `/schedule/${event.id}`, { ...later, ...members });
    assert.match(answer.message, message);
  }
  assert.deepEqual(await mara.must('GET', `/schedule/${event.id}`), event);
  const [shown] = (await mara.must('GET', '/schedule')).events;
  assert.deepEqual([shown.rerun, shown.recordings], [true, undefined]);
  const other = await studio(cluster, 'other');
  assert.match((await other.ask('POST', '/schedule', later)).message, /of this channel/);
  const guest = await account(cluster, 'guest');
  assert.equal((await mara.ask('GET', `/schedule/${event.id}`, undefined, guest)).status, 403);
});

test('commands add, replace, list and delete a rerun', async () => {
  const schedule = (...args) => cluster.cli('schedule', ...args);
  const twice = `${one.broadcast},${one.broadcast}`;
  const added = await schedule('add', 'mara', '2090-03-01 19:00', 'Late', '--play', twice);
  assert.match(added, /T19:00 UTC {2}1 min {2}Late\n {2}rerun, once: \w{16} \w{16}/);
  const id = added.slice(0, 16);
  await schedule('replace', 'mara', id, 'next', 'Always', '--endless', '--play', one.broadcast);
  assert.match(await schedule('list', 'mara'), /10080 min weekly {2}Always\n {2}rerun, loop/);
  await schedule('delete', 'mara', id);
  assert.equal(await schedule('list', 'mara'), '');
  await offAir(node, 'mara');
});

test('an encoder interrupts a rerun, and only its video is kept', async (t) => {
  t.after(clear);
  const events = ['stream.started', 'stream.ended'];
  const hook = await receiver.register((...post) => mara.must('POST', ...post), '/webhooks', {
    events,
  });
  await mara.must('POST', '/schedule', loopOf([one]));
  const first = await onAir(node, 'mara');
  assert.equal((await mara.must('GET', '/health')).source, 'rerun');
  assert.ok(hasFiles(first.broadcast));
  const fan = await account(cluster, 'fan');
  await mara.must('PUT', '/follow', undefined, fan);
  const news = async () => (await (await fan.api('GET', '/api/me/news')).json()).news;
  // For some seconds, a node may still list the stream that made the recording.
  const isStale = ({ broadcast }) => broadcast === one.broadcast;
  await until('the end of the earlier stream', async () => !(await news()).some(isStale));
  assert.deepEqual(await news(), []);
  const encoder = stream(node, mara.key, 60, { rate: 1 });
  t.after(() => encoder.stop());
  const live = await onAir(node, 'mara', false);
  await mara.live(4);
  await until('the news', async () => (await news()).length === 1);
  await encoder.stop();
  const second = await onAir(node, 'mara');
  await mara.live(1);
  await clear();
  const [kept, ...older] = await listed();
  assert.deepEqual([kept.broadcast, older.length], [live.broadcast, 1]);
  assert.ok((await probe(node.http + kept.playlist)).video.times.length >= 4 * FPS - 1);
  await until('the erasure', () => !hasFiles(first.broadcast) && !hasFiles(second.broadcast));
  assert.deepEqual(
    (await hook.waitForMessages(6)).map(({ type, data }) => [type, data.broadcast, data.rerun]),
    [first, live, second].flatMap(({ broadcast, rerun }) =>
      events.map((type) => [type, broadcast, rerun]),
    ),
  );
});

test('the end of the broadcast, the trash and an audience each stop it until undone', async (t) => {
  t.after(clear);
  await mara.must('POST', '/schedule', loopOf([one]));
  await onAir(node, 'mara');
  await mara.must('POST', '/end');
  await until('the pause', async () => (await mara.must('GET', '/health')).hold?.pauses);
  await offAir(node, 'mara');
  await mara.must('DELETE', '/hold');
  await onAir(node, 'mara');

  await cluster.cli('broadcast', 'trash', 'mara', one.broadcast);
  await offAir(node, 'mara');
  await until('the reason', async () =>
    /nothing to play/.test((await mara.must('GET', '/health')).refusal?.reason),
  );
  await cluster.cli('trash', 'restore', 'mara', one.broadcast);
  await onAir(node, 'mara');
  await until('no reason', async () => !(await mara.must('GET', '/health')).refusal);

  await mara.must('PUT', `/audience/${one.broadcast}`, { audience: 'subscribers' });
  await offAir(node, 'mara');
  assert.match((await mara.ask('POST', '/schedule', loopOf([one]))).message, /live audience/);
  await mara.must('PUT', `/audience/${one.broadcast}`, { audience: 'public' });
  await onAir(node, 'mara');
});

test('a loop erases its copy of a deleted recording, and ends at a suspension', async () => {
  const ida = await studio(cluster, 'ida');
  const both = [await ida.record(2), await ida.record(2)];
  await ida.must('POST', '/schedule', loopOf(both));
  const first = await onAir(node, 'ida');
  await ida.must('DELETE', `/broadcasts/${both[0].broadcast}`);
  await until('the erasure', () => !hasFiles(first.broadcast), 120_000);
  assert.equal((await onAir(node, 'ida')).started_ms, first.started_ms);
  await cluster.cli('channel', 'suspend', 'ida', '--reason', 'spam');
  await until('the end', () => /publish_cut_off channel=ida /.test(allLogs(cluster)));
});

test('a loop erases its copy of a recording that becomes private', async () => {
  const uma = await studio(cluster, 'uma');
  const both = [await uma.record(2), await uma.record(2)];
  const event = await uma.must('POST', '/schedule', loopOf(both));
  const first = await onAir(node, 'uma');
  await uma.must('PUT', `/audience/${both[0].broadcast}`, { audience: 'invited' });
  await until('the erasure', () => !hasFiles(first.broadcast), 120_000);
  assert.equal((await onAir(node, 'uma')).started_ms, first.started_ms);
  await uma.must('DELETE', `/schedule/${event.id}`);
});

test('a camera is recorded before and after a rerun', async (t) => {
  const camera = await Camera.start(footage(1));
  t.after(() => camera.close());
  const nave = await studio(cluster, 'nave');
  const earlier = await nave.record(2);
  await cluster.cli('channel', 'pull', 'nave', camera.url);
  const first = await onAir(node, 'nave', false);
  const event = await nave.must('POST', '/schedule', loopOf([earlier]));
  await onAir(node, 'nave');
  await nave.live(1);
  await nave.must('DELETE', `/schedule/${event.id}`);
  const second = await onAir(node, 'nave', false);
  await nave.live(1);
  await nave.must('POST', '/end');
  const { broadcasts } = await nave.must('GET', '/broadcasts');
  const idsOf = (list) => list.map(({ broadcast }) => broadcast);
  assert.deepEqual(idsOf(broadcasts), idsOf([second, first, earlier]));
});

async function inspectBothWidths(page, name, shown) {
  for (const width of [390, 1440]) {
    await page.setViewportSize({ width, height: 900 });
    await shown.scrollIntoViewIfNeeded();
    await inspect(page, `${name}-${width}`);
  }
}

test('a streamer schedules it on the page, and viewers see that it is a rerun', async (t) => {
  const browser = await launch();
  const path = '/-/go-live/mara/schedule';
  const page = await openAs(t, browser, node, mara.owner, path, { timezoneId: 'UTC' });
  t.after(() => browser.close());
  t.after(clear);
  await page.use('Add an event');
  await page.getByLabel('Title').fill('Best of');
  await page.getByLabel('Start').fill(minuteOf(Date.now()));
  await page.getByRole('switch', { name: 'Play recordings' }).check();
  await page.use('Add to the rerun');
  await page.getByRole('combobox', { name: 'Recording' }).selectOption(one.broadcast);
  await page.use('Add to the rerun');
  await page.use('Move up');
  await page.getByRole('switch', { name: 'Repeat until' }).check();
  await page.use('Save');
  await page.use('Edit');
  await page.getByRole('button', { name: 'Move up' }).waitFor();
  await inspectBothWidths(page, 'rerun-form', page.getByRole('button', { name: 'Save' }));
  const { events } = await cluster.admin('GET', '/api/admin/channels/mara/schedule');
  assert.deepEqual([events[0].recordings[0], events[0].loop], [one.broadcast, true]);

  await onAir(node, 'mara');
  await until('the search', async () => (await node.json('/api/search?q=mara')).channels[0].rerun);
  const mark = page.locator('.mark', { hasText: 'Rerun' });
  await page.goto(`${node.http}/`);
  await inspectBothWidths(page, 'rerun-list', mark);
  await page.goto(`${node.http}/mara/about`);
  await page.locator('.player').getByText('Rerun').waitFor({ state: 'attached' });
  await page.getByText('· Rerun').waitFor({ state: 'attached' });
  await inspectBothWidths(page, 'rerun-channel', mark);
  const encoder = stream(node, mara.key, 90, { rate: 1, size: '128x72' });
  await mark.waitFor({ state: 'detached' });
  await until('the live picture', async () => (await playerState(page)).width === 128);
  await encoder.stop();
  await until('the rerun again', async () => (await playerState(page)).width === 192);
});

test('another node continues the broadcast after kill -9', async (t) => {
  await mara.must('POST', '/schedule', loopOf([one]));
  const { broadcast } = await onAir(node, 'mara');
  const { encoder } = await mara.must('GET', '/health');
  const holder = allNodes(cluster).find((n) => encoder === `[rerun] ${n.name}`);
  const others = allNodes(cluster).filter((n) => n !== holder);
  const starts = () => others.flatMap((n) => readFileSync(n.log, 'utf8').split('publish_started'));
  const [earlier, killedMs] = [starts().length, Date.now()];
  await holder.kill();
  await until('another holder', () => starts().length > earlier);
  t.diagnostic(`another node published after ${Date.now() - killedMs} ms`);
  const running = () => others[0].json(`/api/channels/mara/broadcasts/${broadcast}`);
  const { duration_ms: ms } = await until('the broadcast', running);
  await until('more video', async () => (await running()).duration_ms > ms + 3000);
});
