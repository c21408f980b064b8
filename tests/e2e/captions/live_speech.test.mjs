// Automatic captions of live streams, on three nodes.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { withCaptions } from '../lib/captions.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { SMALL } from '../lib/recording.mjs';
import { ffmpeg } from '../uploads/upload.mjs';
import { cuesOf, sendFilm, watchCues } from './live_show.mjs';
import { SENTENCES, speechFilm, wordErrorRate } from './speech.mjs';
import { startSpeechServer } from './speech_server.mjs';
import { captionStudio, liveBroadcast, textAt } from './studio.mjs';

const SYNC_SECONDS = 0.3;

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
async function show(t, name, { film = loop, mode = 'live', loops = true } = {}) {
  const channel = await captionStudio(cluster, name);
  const setMode = (value) => channel.must('PUT', '/settings', { auto_captions: value });
  await channel.must('POST', '', { language: 'en', title: name });
  await setMode(mode);
  server.script = () => `Utterance ${++nTexts}`;
  const encoder = sendFilm(film.path, `${node.rtmp}/${channel.key}`, { loops });
  const broadcast = await liveBroadcast(node, name);
  t.after(async () => {
    encoder.kill();
    if (!node.ended) await setMode('off'); // its recording would use the server in a later test
  });
  const health = async (at = node) =>
    (await cluster.admin('GET', `/api/channels/${name}/health`, undefined, at)).captions;
  const viewers = [];
  t.after(() => viewers.forEach(({ socket }) => socket.terminate()));
  return {
    ...channel,
    broadcast,
    encoder,
    setMode,
    health,
    requests: () => server.requests.filter(({ fields }) => fields.prompt?.includes(name)),
    says: (state, reason) =>
      until(`${state} ${reason}`, async () => {
        const captions = await health();
        return captions.state === state && captions.reason === reason;
      }),
    async watch(at = node) {
      viewers.push(await watchCues(at, name));
      return viewers.at(-1);
    },
    /** Waits until the recording is longer by that much. */
    async plays(seconds) {
      const lengthMs = async () =>
        (await channel.must('GET', `/broadcasts/${broadcast}/timeline`)).duration_ms;
      const earlier = await until('video', lengthMs);
      await until('more video', async () => (await lengthMs()) >= earlier + 1000 * seconds);
    },
    async track() {
      const { file } = await channel.send('GET', `/broadcasts/${broadcast}/captions/en`);
      return cuesOf(file ?? '');
    },
  };
}

async function getsCue(viewer) {
  const earlier = viewer.cues.length;
  await until('a cue', () => viewer.cues.length > earlier);
}

/** The film has speech in every 4 s. A request may have been under way. */
async function expectNoRequests(channel) {
  await channel.plays(1);
  const earlier = channel.requests().length;
  await channel.plays(6);
  assert.equal(channel.requests().length, earlier);
}

test('viewers get the spoken words, and the recording has them at their times', async (t) => {
  const sentences = [SENTENCES[1], SENTENCES[4]];
  // The show must outlast the recogniser, however slow that is.
  const options = { sentences, leadSeconds: 6, pauseSeconds: 3, tailSeconds: 60 };
  const film = await speechFilm(join(cluster.dir, 'words.mp4'), options);
  const mara = await show(t, 'mara', { film, loops: false });
  server.script = null;
  const viewer = await mara.watch();
  await mara.says('working');
  assert.match(await textAt(node, '/hls/mara/master.m3u8'), /TYPE=SUBTITLES.*LANGUAGE="en"/);
  await until('both sentences', () => viewer.cues.length >= 2);
  await mara.plays(2);

  const spoken = sentences.map(({ text }) => text).join(' ');
  const heard = viewer.cues.map(({ text }) => text).join(' ');
  assert.ok(wordErrorRate(spoken, heard) <= 0.5, heard);
  assert.equal(mara.requests()[0].fields.language, 'en');
  const cues = await mara.track();
  for (const { start, end } of film.sentences) {
    const own = cues.filter((cue) => cue.start < end && cue.end > start);
    const found = JSON.stringify({ start, end, cues });
    assert.ok(Math.abs(own[0].start - start) <= SYNC_SECONDS, found);
    assert.ok(Math.abs(own.at(-1).end - end) <= SYNC_SECONDS, found);
  }
  const [track] = (await mara.timeline(mara.broadcast)).captions;
  assert.equal(track.automatic, true);
});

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

test('the cues of a token pause recognition in their language', async (t) => {
  const omar = await show(t, 'omar');
  const viewer = await omar.watch();
  await omar.say({ language: 'de', text: 'Guten Abend' });
  await until('a request', () => omar.requests().length > 0);
  await omar.say({ text: 'Good evening' });
  await omar.says('paused', 'token');
  await expectNoRequests(omar);
  assert.equal(viewer.cues.at(-1).text, 'Good evening');
});

test("the encoder's captions pause recognition", async (t) => {
  const plain = await ffmpeg(
    '-f lavfi -i testsrc2=size=64x36:rate=30 -t 4 -preset ultrafast -g 30 -f h264 -',
    cluster.dir,
  );
  writeFileSync(join(cluster.dir, 'own.h264'), withCaptions(plain, 'Good evening'));
  await ffmpeg('-r 30 -i own.h264 -i loop.mp4 -map 0 -map 1:a -c copy own.mp4', cluster.dir);
  const ines = await show(t, 'ines', { film: { path: join(cluster.dir, 'own.mp4') } });
  await ines.says('paused', 'encoder');
  await expectNoRequests(ines);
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

test('another home continues after kill -9', async (t) => {
  const kai = await show(t, 'kai');
  await until('a cue', async () => (await kai.track()).length > 0);
  const { tasks } = await cluster.admin('GET', '/api/admin/tasks?kind=listen&channel=kai');
  const { node: name } = tasks.find(({ phase }) => phase === 'running');
  const survivor = cluster.nodes.find((each) => each.name !== name);
  await cluster.nodes.find((each) => each.name === name).kill();
  if (name === node.name) {
    const encoder = sendFilm(loop.path, `${survivor.rtmp}/${kai.key}`, { loops: true });
    t.after(() => encoder.kill());
  }

  const earlier = nTexts;
  const viewer = await kai.watch(survivor);
  const isNew = ({ text }) => Number(/\d+/.exec(text)) > earlier;
  await until('a new cue', () => viewer.cues.some(isNew));
  await until('the health', async () => (await kai.health(survivor)).state === 'working');
  const cues = await kai.track();
  assert.ok(!isNew(cues[0]) && isNew(cues.at(-1)), 'one recording has the cues of both nodes');
  for (const [i, cue] of cues.slice(1).entries()) assert.ok(cue.start >= cues[i].end - 0.01);
});
