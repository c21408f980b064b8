// Automatic captions of recordings and uploads, on three nodes.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, afterEach, before, test } from 'node:test';
import { withCaptions } from '../lib/captions.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { recording } from '../lib/media.mjs';
import { SMALL } from '../lib/recording.mjs';
import { ffmpeg, uploader } from '../uploads/upload.mjs';
import { SENTENCES, speechFilm, wordErrorRate } from './speech.mjs';
import { startSpeechServer } from './speech_server.mjs';
import { subtitles, textAt } from './studio.mjs';

const WORK_MS = 300_000;
let cluster, node, server, short, long;
before(async () => {
  server = await startSpeechServer();
  const config = `${SMALL}media.ladder = none\nmedia.grace_ms = 3000\nspeech.url = ${server.url}
    speech.timeout_ms = 15000`;
  cluster = await Cluster.start(config);
  [node] = cluster.nodes;
  short = await speechFilm(join(cluster.dir, 'short.flv'), { sentences: SENTENCES.slice(0, 2) });
  // With such pauses, each sentence is a request of its own.
  long = await speechFilm(join(cluster.dir, 'long.mp4'), { pauseSeconds: 30 });
});
afterEach(() => {
  server.resume();
  server.script = null;
});
after(async () => {
  await cluster?.stop();
  await server?.close();
});

async function channelWith(name, setting = 'recordings') {
  const channel = await uploader(cluster, name);
  await channel.must('POST', '', { language: 'en', title: 'Sense and Sensibility' });
  await channel.must('PUT', '/settings', { auto_captions: setting });
  const path = (video) => `/broadcasts/${video.broadcast}`;
  const stateOf = (video) => channel.ask('GET', `${path(video)}/transcription`);
  return {
    ...channel,
    stateOf,
    at: path,
    async stream(film) {
      await ffmpeg(`-i ${film.path} -c copy -f flv ${node.rtmp}/${channel.key}`);
      return recording(node, name);
    },
    upload: async (film) => channel.published(await channel.send(readFileSync(film.path))),
    reaches(video, wanted) {
      const read = () => stateOf(video).then((now) => now.state === wanted && now);
      return until(`the state ${wanted}`, read, WORK_MS);
    },
    cuesOf: async (video) =>
      (await channel.must('GET', `${path(video)}/transcript?language=en`)).cues,
  };
}

/** Each request gets one cue with its number. From number `holdAt` on, they wait for `release`. */
function countRequests(holdAt = Infinity) {
  const held = Promise.withResolvers();
  const counter = { n: 0, release: () => held.resolve() };
  server.script = async () => {
    const n = ++counter.n;
    if (n >= holdAt) await held.promise;
    return `passage ${n}`;
  };
  counter.isHeld = () => until('a held request', () => counter.n >= holdAt, WORK_MS);
  return counter;
}

/** Each of these sentences has exactly one cue, and there is no other cue. */
function assertOneCueEach(cues, sentences) {
  const sentenceOf = ({ start_ms: ms }) =>
    sentences.findIndex(({ start, end }) => ms / 1000 > start - 2 && ms / 1000 < end);
  assert.deepEqual(cues.map(sentenceOf), [...sentences.keys()], JSON.stringify(cues));
}

test('a recording gets captions by itself, and viewers see their mark', async () => {
  const mara = await channelWith('mara');
  const video = await mara.stream(short);
  const done = await mara.reaches(video, 'done');
  assert.ok(done.percent === 100 && done.recognised_ms > 5000, JSON.stringify(done));
  const cues = await mara.cuesOf(video);
  const [spoken, heard] = [short.sentences, cues].map((all) => all.map((each) => each.text));
  assert.ok(wordErrorRate(spoken.join(' '), heard.join(' ')) < 0.6, heard.join(' '));
  assert.ok(Math.abs(cues[0].start_ms / 1000 - short.sentences[0].start) < 1);
  assert.equal(server.requests.at(-1).fields.language, 'en');
  const mark = /NAME="en \(auto\)".*CHARACTERISTICS="public.machine-generated"/;
  assert.match(await textAt(cluster.nodes[1], video.playlist), mark);
  assert.ok((await subtitles(cluster.nodes[2], video.playlist, 'en')).includes(heard.at(-1)));
  assert.equal((await mara.must('GET', `${mara.at(video)}/captions`)).captions[0].automatic, true);
  assert.match(await cluster.cli('captions', 'list', 'mara', video.broadcast), /, automatic/);
});

test("an account's recognised time is the sum of its channels", async () => {
  const [first, second] = [await channelWith('sam'), await channelWith('sue')];
  countRequests();
  const recognise = async (channel) =>
    (await channel.reaches(await channel.upload(short), 'done')).recognised_ms;
  const [ofFirst, ofSecond] = [await recognise(first), await recognise(second)];
  const hasSum = (user, ms) =>
    until(`${ms} ms for ${user}`, async () => {
      const use = await cluster.admin('GET', `/api/admin/users/${user}/storage`);
      return use.recognised_ms === ms && !use.incomplete;
    });
  assert.ok(ofFirst > 0 && ofSecond > 0);
  await hasSum('sam', ofFirst);
  await cluster.cli('channel', 'owner', 'sue', 'sam');
  await hasSum('sam', ofFirst + ofSecond);
  const seconds = Math.ceil((ofFirst + ofSecond) / 1000);
  assert.ok((await cluster.cli('user', 'storage', 'sam')).includes(`captions: ${seconds} s`));
});

/** A film of 90 s with speech. Its encoder sends captions for the first `seconds`. */
async function withEncoderCaptions(seconds) {
  const picture = (length) =>
    ffmpeg(
      `-f lavfi -i testsrc2=size=64x36:rate=30 -t ${length} -preset ultrafast -g 30 -f h264 -`,
    );
  const [raw, path] = ['h264', 'flv'].map((type) => join(cluster.dir, `own${seconds}.${type}`));
  const captioned = withCaptions(await picture(seconds), 'Good evening');
  writeFileSync(raw, Buffer.concat([captioned, await picture(90 - seconds)]));
  await ffmpeg(`-r 30 -i ${raw} -i ${long.path} -map 0 -map 1:a -t 90 -c copy ${path}`);
  return { path };
}

test("a recording is captioned only if the encoder's captions pause for long", async () => {
  const [ava, max] = [await channelWith('ava'), await channelWith('max')];
  countRequests();
  const whole = await ava.stream(await withEncoderCaptions(60));
  const partial = await max.stream(await withEncoderCaptions(2));
  await max.reaches(partial, 'done');
  assert.ok((await max.cuesOf(partial)).some((cue) => cue.start_ms > 60_000));
  assert.match(await textAt(node, partial.playlist), /TYPE=SUBTITLES[^]*TYPE=SUBTITLES/);
  assert.equal((await ava.stateOf(whole)).state, 'none');
});

test('a draft is not sent before its publication, and a correction survives', async () => {
  const noor = await channelWith('noor');
  const counter = countRequests(2);
  const draft = { broadcast: await noor.send(readFileSync(long.path)) };
  await noor.ended(draft.broadcast);
  assert.equal((await noor.ask('POST', `${noor.at(draft)}/transcription`)).error, 'protected');
  assert.equal(counter.n, 0);
  const video = await noor.published(draft.broadcast);
  await counter.isHeld();
  const [first] = await noor.cuesOf(video);
  const change = { old_start_ms: first.start_ms, old_text: first.text, text: 'Corrected' };
  await noor.must('POST', `${noor.at(video)}/captions/en/cues`, change);
  counter.release();
  await noor.reaches(video, 'done');
  assert.equal((await noor.must('POST', `${noor.at(video)}/transcription`)).state, 'done');
  const cues = await noor.cuesOf(video);
  assertOneCueEach(cues, long.sentences);
  assert.equal(cues[0].text, 'Corrected');
});

test('a cut during the work is not sent, and erases a result that comes later', async () => {
  const ida = await channelWith('ida');
  const counter = countRequests(2);
  const video = await ida.upload(long);
  await counter.isHeld();
  const [first, second, third, ...others] = long.sentences;
  const [from, to] = [second.start - 3, third.end + 3].map((s) => Math.round(s * 1000));
  await ida.must('POST', '/cut', { broadcast: video.broadcast, from_ms: from, to_ms: to });
  counter.release();
  await ida.reaches(video, 'done');
  const cues = await ida.cuesOf(video);
  assertOneCueEach(cues, [first, ...others]);
  assert.deepEqual(
    cues.map(({ text }) => text),
    ['passage 1', 'passage 3', 'passage 4'],
  );
});

test('a sentence is not lost when the silence before it is cut', async () => {
  const ben = await channelWith('ben');
  const held = Promise.withResolvers();
  let n = 0;
  server.script = ({ seconds }) => {
    const text = `a sentence of ${Math.round(seconds)} seconds`;
    return ++n === 2 ? held.promise.then(() => text) : text;
  };
  const video = await ben.upload(long);
  await until('the second request', () => n === 2, WORK_MS);
  await ben.must('POST', '/cut', { broadcast: video.broadcast, from_ms: 20_000, to_ms: 24_000 });
  held.resolve();
  await ben.reaches(video, 'done');
  assertOneCueEach(await ben.cuesOf(video), long.sentences);
});

test('a narrower audience stops the work, and a request continues it', async () => {
  const eli = await channelWith('eli');
  const counter = countRequests(2);
  const video = await eli.upload(long);
  await counter.isHeld();
  await eli.must('PUT', `/audience/${video.broadcast}`, { audience: 'invited' });
  counter.release();
  assert.match((await eli.reaches(video, 'stopped')).message, /speech.send_protected/);
  assert.equal(counter.n, 2);
  await eli.must('PUT', `/audience/${video.broadcast}`, { audience: 'public' });
  await eli.must('POST', `${eli.at(video)}/transcription`);
  await eli.reaches(video, 'done');
  assertOneCueEach(await eli.cuesOf(video), long.sentences);
});

test('only the audio around a range that has its captions is sent', async () => {
  const lou = await channelWith('lou');
  const counter = countRequests(2);
  const video = await lou.upload(long);
  await counter.isHeld();
  await lou.must('PUT', '/settings', { auto_captions: 'off' });
  counter.release();
  assert.match((await lou.reaches(video, 'stopped')).message, /turned off/);
  const third = long.sentences[2];
  const from = Math.round(third.start * 1000) + 2000;
  const added = { start_ms: from, end_ms: from + 1000, text: 'By hand' };
  await lou.must('POST', `${lou.at(video)}/captions/en/cues`, added);
  await lou.must('PUT', '/settings', { auto_captions: 'recordings' });
  const earlier = server.requests.length;
  await lou.must('POST', `${lou.at(video)}/transcription`);
  await lou.reaches(video, 'done');
  const [before, own, behind] = (await lou.cuesOf(video)).slice(2);
  assert.deepEqual([before.text, own, behind.text], ['passage 3', added, 'passage 4']);
  assert.ok(before.end_ms <= from && behind.start_ms >= added.end_ms);
  const { seconds, wav } = server.requests[earlier];
  assert.ok(seconds > 1.9 && seconds < 3, `${seconds} s`);
  assert.deepEqual([wav.readUInt32LE(4) + 8, wav.readUInt32LE(40) + 44], [wav.length, wav.length]);
});

test('a wrong or hanging server is named, and loses nothing', async () => {
  const teo = await channelWith('teo');
  server.script = () => ({ status: 200, body: '<html>', type: 'text/html' });
  const video = await teo.upload(long);
  assert.match((await teo.reaches(video, 'retrying')).message, /responds with a web page/);
  server.hang();
  await until(
    'a timeout',
    async () => /not responded/.test((await teo.stateOf(video)).message),
    WORK_MS,
  );
  countRequests();
  server.resume();
  assert.equal((await teo.reaches(video, 'done')).message, undefined);
  assertOneCueEach(await teo.cuesOf(video), long.sentences);
});

test('one action captions earlier recordings, but not those with files', async () => {
  const uma = await channelWith('uma', 'off');
  const counter = countRequests();
  const [bare, withFile] = [await uma.upload(short), await uma.upload(short)];
  await fetch(`${node.inner}/api/channels/uma${uma.at(withFile)}/captions/en`, {
    method: 'PUT',
    headers: uma.login,
    body: 'WEBVTT\n\n00:01.000 --> 00:02.000\nBy hand\n',
  });
  assert.equal((await uma.ask('POST', '/transcriptions', {})).error, 'captions_off');
  assert.deepEqual([(await uma.stateOf(bare)).state, counter.n], ['none', 0]);
  await uma.must('PUT', '/settings', { auto_captions: 'recordings' });
  const stranger = await uploader(cluster, 'stranger');
  for (const path of ['/transcriptions', `${uma.at(bare)}/transcription`]) {
    assert.equal((await uma.ask('POST', path, {}, stranger.owner)).status, 403);
    assert.equal((await uma.ask('GET', path, undefined, stranger.owner)).status, 403);
  }
  const { requested, next } = await uma.must('POST', '/transcriptions', {});
  assert.deepEqual([requested, next], [1, null]);
  await uma.reaches(bare, 'done');
  assert.equal((await uma.must('GET', '/transcriptions')).pending, 0);
  assert.equal((await uma.ask('POST', `${uma.at(withFile)}/transcription`)).error, 'has_captions');
  assert.equal((await uma.cuesOf(withFile))[0].text, 'By hand');
});

test("one account's backlog does not hold up another account", async () => {
  const [city, school] = [await channelWith('city'), await channelWith('school')];
  await school.must('POST', '', { language: 'de' });
  const counter = countRequests(1);
  const earlier = server.requests.length;
  const backlog = [];
  while (backlog.length <= cluster.nodes.length) backlog.push(await city.upload(long));
  const lesson = await school.upload(short);
  await until('its task', async () => (await school.stateOf(lesson)).state !== 'none');
  counter.release();
  await school.reaches(lesson, 'done');
  for (const video of backlog) await city.reaches(video, 'done');
  const languages = server.requests.slice(earlier).map(({ fields }) => fields.language);
  assert.ok(languages.indexOf('de') < languages.length - 2, languages.join());
});

test("after kill -9 of the task's node, no passage is missing or repeated", async () => {
  const kai = await channelWith('kai');
  const counter = countRequests(3);
  const video = await kai.upload(long);
  await counter.isHeld();
  const { tasks } = await cluster.admin('GET', '/api/admin/tasks?kind=transcribe&channel=kai');
  const holder = tasks.find(({ phase }) => phase === 'running').node;
  await cluster.nodes.find(({ name }) => name === holder).kill();
  counter.release();
  const survivor = cluster.nodes.find(({ ended }) => !ended);
  const read = async (what) => {
    const path = `/api/channels/kai${kai.at(video)}/${what}`;
    return (await survivor.fetch(path, { headers: kai.login })).json();
  };
  await until('the end', async () => (await read('transcription')).state === 'done', WORK_MS);
  assertOneCueEach((await read('transcript?language=en')).cues, long.sentences);
  assert.equal(counter.n, long.sentences.length + 1);
});
