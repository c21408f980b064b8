// What happens to a recording reaches its rerun. The tests share one, and remove it step by step.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { inspect, launch, openAs } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { bytesOf, erased, sampleOf, segments, SMALL, statusOf, studio } from '../lib/recording.mjs';
import { account } from '../lib/room.mjs';
import { loopOf, offAir, onAir } from '../recordings/rerun.mjs';

let cluster, node, mara, film, other, rerun, clip;
const setAudience = (one, audience, more) =>
  mara.must('PUT', `/audience/${one.broadcast}`, { audience, ...more });

before(async () => {
  cluster = await Cluster.start(SMALL);
  [node] = cluster.nodes;
  mara = await studio(cluster, 'mara');
  await mara.must('POST', '', { title: 'Harbour' });
  film = await mara.record(6);
  other = await mara.record(2);
  await setAudience(other, 'unlisted');
  const event = await mara.must('POST', '/schedule', loopOf([film, other], { record: true }));
  await onAir(node, 'mara');
  rerun = await mara.live(12);
  clip = await mara.must('POST', '/clips', { title: 'Harbour', seconds: 10 });
  await mara.must('DELETE', `/schedule/${event.id}`);
  await offAir(node, 'mara');
});
after(() => cluster?.stop());

const sourceOf = async (one) =>
  (await segments(node, one.playlist)).filter((s) => !s.isGap && s.path.includes('/source/'));
const samplesOf = async (one) =>
  Promise.all((await sourceOf(one)).map((s) => sampleOf(node, s.path)));

async function expectCopies(status, isListed) {
  const paths = [rerun.playlist, clip.playlist, clip.download];
  paths.push(`/api/channels/mara/broadcasts/${rerun.broadcast}/timeline`);
  for (const path of paths) {
    await until(`${status} for ${path}`, async () => (await statusOf(node, path)) === status);
  }
  for (const list of ['channels/mara/broadcasts', 'channels/mara/clips', 'search?q=harbour']) {
    await until(list, async () => {
      const text = JSON.stringify(await node.json(`/api/${list}`));
      return text.includes(rerun.broadcast) === isListed;
    });
  }
}

test('a premiere is public, until a recording gets a narrower audience', async () => {
  await expectCopies(200, true);
  await setAudience(film, 'unlisted');
  await expectCopies(200, false);
  const password = 'low tide at noon';
  await setAudience(other, 'password', { password });
  await expectCopies(403, false);
  const guest = await account(cluster, 'guest');
  const { broadcast } = rerun;
  const { ticket } = await mara.must('POST', '/ticket', { broadcast, password }, guest);
  assert.equal(await statusOf(node, rerun.playlist.replace('/hls/', `/hls/~${ticket}/`)), 200);
  const { message } = await mara.ask('POST', '/schedule', loopOf([rerun]));
  assert.match(message, /closed to some of the live audience; narrow/);
  await setAudience(film, 'public');
  await setAudience(other, 'public');
  await expectCopies(200, true);
});

test('the trash hides the copies until its undo', async () => {
  const { purge } = await mara.must('PUT', `/trash/${film.broadcast}`);
  assert.ok(purge.includes(`/hls/mara/${rerun.broadcast}*`));
  await expectCopies(403, false);
  await mara.must('POST', `/trash/${film.broadcast}/restore`);
  await expectCopies(200, true);
});

test('only an editor removes a chapter', async (t) => {
  const path = `/broadcasts/${rerun.broadcast}/chapters`;
  const viewer = await account(cluster, 'viewer');
  assert.equal((await mara.ask('DELETE', path, { at_ms: 0 }, viewer)).status, 403);
  assert.equal((await mara.ask('DELETE', path, { at_ms: 1 })).status, 404);
  const browser = await launch();
  const page = await openAs(t, browser, node, mara.owner, `/mara/vod/${rerun.broadcast}`);
  t.after(() => browser.close());
  await page.getByRole('tab', { name: 'Chapters' }).click();
  const button = page.getByRole('button', { name: 'Remove: Again' });
  await button.scrollIntoViewIfNeeded();
  await inspect(page, 'chapter-removal');
  await button.click();
  await button.waitFor({ state: 'detached' });
  await until('no chapter', async () => !(await mara.timeline(rerun.broadcast)).chapters.length);
});

async function shownInRerun(samples) {
  const files = await Promise.all((await sourceOf(rerun)).map((s) => bytesOf(node, s.path)));
  return samples.filter(({ bytes }) => files.some((file) => file.includes(bytes)));
}

test('a cut and a deletion erase their bytes in the copies', async () => {
  const [first, second, third] = await samplesOf(film);
  const rest = [first, third, ...(await samplesOf(other))];
  await mara.must('POST', '/cut', { broadcast: film.broadcast, from_ms: 2500, to_ms: 3500 });
  await erased(cluster, [second], [clip.download]);
  const left = await until('the rerun', () => shownInRerun(rest));
  assert.ok(left.length > 0);
  await mara.must('DELETE', `/broadcasts/${film.broadcast}`);
  await erased(cluster, [first, third], [clip.download]);
  await mara.must('DELETE', `/broadcasts/${other.broadcast}`);
  await erased(cluster, rest);
  await expectCopies(404, false);
});

test('a clean-up script can keep the copies', async () => {
  const videos = [await mara.record(2), await mara.record(2), await mara.record(2)];
  const [first, second, third] = videos.map(({ broadcast }) => broadcast);
  const event = await mara.must('POST', '/schedule', loopOf(videos, { record: true }));
  await onAir(node, 'mara');
  const copy = await mara.live(8);
  await mara.must('DELETE', `/schedule/${event.id}`);
  await offAir(node, 'mara');
  const shown = await sourceOf(copy);
  const keep = { keep_reruns: true };
  const deleteInBulk = () => mara.must('POST', '/bulk/delete', { broadcasts: [first], ...keep });

  await mara.must('PUT', `/trash/${first}`);
  assert.equal((await mara.ask('DELETE', `/broadcasts/${first}`, keep)).error, 'in_trash');
  assert.equal((await deleteInBulk()).failed[0].error, 'in_trash');
  await mara.must('POST', `/trash/${first}/restore`);
  assert.equal((await mara.ask('DELETE', `/broadcasts/${first}`, { keep_reruns: 1 })).status, 400);

  assert.deepEqual((await deleteInBulk()).done, [first]);
  assert.equal((await mara.must('DELETE', `/broadcasts/${second}`, keep)).kept_reruns, true);
  await cluster.cli('broadcast', 'delete', '--keep-reruns', 'mara', third);
  for (const { playlist } of videos) {
    await until('the deletion', async () => (await statusOf(node, playlist)) === 404);
  }
  assert.deepEqual((await mara.timeline(copy.broadcast)).cuts, []);
  for (const { path } of shown) assert.equal(await statusOf(node, path), 200);
});
