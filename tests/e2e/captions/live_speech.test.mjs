// Automatic captions of live streams, on three nodes.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { SMALL } from '../lib/recording.mjs';
import { ffmpeg } from '../uploads/upload.mjs';
import { captionedShow, expectNoRequests, getsCue } from './captioned_show.mjs';
import { sendFilm } from './live_show.mjs';
import { SENTENCES, speechFilm } from './speech.mjs';
import { startSpeechServer } from './speech_server.mjs';

const TASK_YIELDED = 6; // views/lifecycle/task.h
const numberOf = (text) => Number(/\d+/.exec(text));

let cluster, node, server, loop;
let nTexts = 0;
before(async () => {
  server = await startSpeechServer();
  cluster = await Cluster.start(`${SMALL}media.ladder = none
media.segment_ms = 1000
media.grace_ms = 60000
speech.url = ${server.url}`);
  [node] = cluster.nodes;
  const sentences = SENTENCES.slice(1, 2);
  loop = await speechFilm(join(cluster.dir, 'loop.mp4'), { sentences, pauseSeconds: 0 });
});
after(async () => {
  await cluster?.stop();
  await server?.close();
});

/** Goes live with a looping film. The server responds with numbered texts. */
function show(t, name, options) {
  server.script = () => `Utterance ${++nTexts}`;
  return captionedShow(t, name, { cluster, server, film: loop, ...options });
}

test('a steady tone causes no request, and captions count as no viewer', async (t) => {
  await ffmpeg(
    '-f lavfi -i testsrc2=size=64x36:rate=10 -f lavfi -i sine -t 40 -g 10 -aac_coder fast hum.mp4',
    cluster.dir,
  );
  const hum = await show(t, 'hum', { film: { path: join(cluster.dir, 'hum.mp4') }, loops: false });
  await hum.says('working');
  await hum.plays(7);
  assert.equal(hum.requests().length, 0);
  assert.equal((await hum.must('GET', '/viewers')).peak_viewers, 0);
});

test('the setting and the audience count during a show', async (t) => {
  const noor = await show(t, 'noor', { mode: 'recordings' });
  const viewer = await noor.watch();
  assert.equal(await noor.health(), undefined);
  await noor.setMode('live');
  await getsCue(viewer);

  await noor.must('PUT', '/audience', { audience: 'users' });
  await noor.says('missing', 'protected');
  await expectNoRequests(noor);
  await noor.must('PUT', '/audience', { audience: 'public' });
  await getsCue(await noor.watch());

  await noor.setMode('off');
  await until('no health', async () => (await noor.health()) === undefined);
  await expectNoRequests(noor);
});

test('a cut withholds the utterances that wait', async (t) => {
  const vera = await show(t, 'vera');
  server.hang();
  t.after(() => server.resume());
  await until('a request', () => vera.requests().length === 1);
  await vera.plays(5); // the next utterance waits
  await vera.must('POST', '/cut', { seconds: 60 });
  const cutMs = (await vera.timeline(vera.broadcast)).duration_ms;
  await vera.plays(2);
  server.resume();

  const cues = await until('later cues', async () => {
    const all = await vera.track();
    return all.length > 0 && all;
  });
  assert.ok(1000 * cues[0].start >= cutMs, JSON.stringify({ cutMs, cues }));
  assert.equal(cues[0].text, vera.requests()[1].text, 'no other audio has left since the cut');
});

test('a hanging server shows in the health, and costs no video or recorded cue', async (t) => {
  const lena = await show(t, 'lena');
  const viewer = await lena.watch();
  await getsCue(viewer);
  server.hang();
  t.after(() => server.resume());
  await lena.says('late', 'server_slow');
  await lena.says('missing', 'server_failed');
  await lena.plays(2);
  const times = viewer.chunks.map(({ time }) => time);
  assert.ok(viewer.chunks.at(-1).time > times[0] + 6, 'instant video has gone on');

  server.resume();
  await getsCue(viewer);
  await lena.says('working');

  const live = await lena.track();
  const next = live.findIndex((cue, i) => i > 0 && cue.start - live[i - 1].end > 5);
  const isInGap = ({ start }) => start >= live[next - 1].end && start < live[next].start;
  await lena.must('POST', '/end', {});
  await until('cues in the gap', async () => (await lena.track()).some(isInGap));
  const state = async () =>
    (await lena.must('GET', `/broadcasts/${lena.broadcast}/transcription`)).state;
  await until('the transcript', async () => (await state()) === 'done');
  const texts = (await lena.track()).map(({ text }) => text);
  for (const { text } of live) assert.ok(texts.includes(text), 'live cues stay');
});

async function holderOf(channel) {
  const { tasks } = await cluster.admin('GET', `/api/admin/tasks?kind=listen&channel=${channel}`);
  return cluster.nodes.find(({ name }) =>
    tasks.some((task) => task.phase === 'running' && task.node === name),
  );
}

test('a planned stop hands the task over', async (t) => {
  const ravi = await show(t, 'ravi');
  await until('a cue', async () => (await ravi.track()).length > 0);
  const holder = await until('the holder', () => holderOf('ravi'));
  const survivor = cluster.nodes.find((each) => each !== holder);
  await holder.kill('SIGTERM');
  if (holder === node) {
    const encoder = sendFilm(loop.path, `${survivor.rtmp}/${ravi.key}`, { loops: true });
    t.after(() => encoder.kill());
  }
  const earlier = nTexts;
  const viewer = await ravi.watch(survivor);
  await until('a new cue', () => viewer.cues.some(({ text }) => numberOf(text) > earlier));

  holder.start();
  await cluster.settled();
  const records = (await cluster.cli('log', 'consume', 'lifecycle')).split('\n');
  const own = records.filter((line) => line.includes('"ravi"') && line.includes('task_step'));
  const steps = own.map((line) => JSON.parse(line.slice(line.indexOf('{'))).task_step.step);
  assert.ok(steps.includes(TASK_YIELDED), 'no home has had to wait for the end of the lease');
});

test('another home continues after kill -9', async (t) => {
  const kai = await show(t, 'kai');
  await until('a cue', async () => (await kai.track()).length > 0);
  const holder = await until('the holder', () => holderOf('kai'));
  const survivor = cluster.nodes.find((each) => each !== holder);
  await holder.kill();
  if (holder === node) {
    const encoder = sendFilm(loop.path, `${survivor.rtmp}/${kai.key}`, { loops: true });
    t.after(() => encoder.kill());
  }

  const earlier = nTexts;
  const viewer = await kai.watch(survivor);
  const isNew = ({ text }) => numberOf(text) > earlier;
  await until('a new cue', () => viewer.cues.some(isNew));
  await until('the health', async () => (await kai.health(survivor)).state === 'working');
  const cues = await kai.track();
  assert.ok(!isNew(cues[0]) && isNew(cues.at(-1)), 'one recording has the cues of both nodes');
  for (const [i, cue] of cues.slice(1).entries()) assert.ok(cue.start >= cues[i].end - 0.01);
});
