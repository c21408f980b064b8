// Reads transcripts and corrects cues, on one node with a relay.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { SMALL } from '../lib/recording.mjs';
import { Relay } from '../lib/relay.mjs';
import { captionStudio, subtitles } from './studio.mjs';

const API = '/api/channels/mara';
const VTT = 'WEBVTT\n\n00:01.000 --> 00:03.000\nHelo\n\n00:15.000 --> 00:16.000\nThe end\n';
let cluster, node, relay, mara, film, video;
before(async () => {
  cluster = await Cluster.start(`${SMALL}media.ladder = none\nmedia.grace_ms = 3000`, undefined, 1);
  [node] = cluster.nodes;
  relay = await Relay.start(cluster);
  mara = await captionStudio(cluster, 'mara');
  film = await mara.record(20, { size: '64x36' });
  video = `/broadcasts/${film.broadcast}`;
  await mara.send('PUT', `${video}/captions/en`, VTT);
});
after(() => cluster?.stop());

const edit = (change) => mara.send('POST', `${video}/captions/en/cues`, JSON.stringify(change));
const transcript = (of, query = 'language=en') => node.json(`${API}${of}/transcript?${query}`);
const texts = async (of) => (await transcript(of)).cues.map(({ text }) => text);
const statusOf = async (server, path) => (await server.fetch(API + path)).status;

test('the timeline lists the tracks, and pages have each cue once', async () => {
  const time = (ms) => new Date(ms).toISOString().slice(11, -1);
  const starts = Array.from({ length: 1500 }, (_, i) => Math.floor(i / 3) * 20);
  const file = starts.map((ms, i) => `${time(ms)} --> ${time(ms + 5000)}\n${i}`).join('\n\n');
  assert.equal((await mara.send('PUT', `${video}/captions/pt-BR`, file)).cues, 1500);
  const first = await transcript(video, 'language=pt-BR');
  const second = await transcript(video, `language=pt-BR&after=${first.next}`);
  assert.equal(second.next, null);
  const all = [...first.cues, ...second.cues];
  assert.deepEqual(
    all.map((cue) => cue.start_ms),
    starts,
  );
  assert.equal(new Set(all.map(({ text }) => text)).size, 1500);
  const short = await transcript(video, 'language=pt-BR&limit=301');
  assert.deepEqual([short.cues.length, short.next], [303, '2020'], 'it ends between two starts');
  const { revision } = first;
  const listed = { language: 'pt-br', automatic: false, corrected: false, revision, cues: 1500 };
  assert.deepEqual((await mara.timeline(film.broadcast)).captions[1], listed);
  assert.equal(await statusOf(node, `${video}/transcript?language=fr`), 404);
  for (const query of ['', 'language=English', 'language=en&after=x']) {
    assert.equal(await statusOf(node, `${video}/transcript?${query}`), 400, query);
  }
});

test('a correction reaches caches, is safe to repeat, and never overwrites another', async () => {
  const before = await transcript(video);
  assert.match(await subtitles(relay, film.playlist, 'en'), /Helo/);
  const old = { old_start_ms: 1000, old_text: 'Helo' };
  const stored = { status: 200, start_ms: 1000, end_ms: 3000, text: 'Hello' };
  assert.deepEqual(await edit({ ...old, text: 'Hello' }), stored);
  assert.deepEqual(await edit({ ...old, text: 'Hello' }), stored);
  assert.equal((await edit({ ...old, text: 'Halo' })).error, 'cue_changed');
  assert.equal((await edit({ ...old, text: '' })).error, 'cue_changed');
  await until('the purge', async () => /Hello/.test(await subtitles(relay, film.playlist, 'en')));
  const { corrected, revision } = await transcript(video);
  assert.ok(corrected && revision !== before.revision);
});

test('cues are added and deleted, and impossible ones are refused', async () => {
  assert.equal((await edit({ start_ms: 8000, end_ms: 9000, text: 'Middle' })).status, 200);
  assert.deepEqual(await texts(video), ['Hello', 'Middle', 'The end']);
  assert.equal((await edit({ old_start_ms: 8000, old_text: 'Middle', text: '' })).status, 200);
  for (const change of [
    { text: 'No times' },
    { old_text: 'Hello', text: 'No start' },
    { start_ms: 2000, end_ms: 1000, text: 'Backwards' },
    { start_ms: 90_000, end_ms: 91_000, text: 'After the end' },
    { start_ms: 0, end_ms: 1000, text: '' },
  ]) {
    assert.equal((await edit(change)).status, 400, change.text);
  }
  assert.deepEqual(await texts(video), ['Hello', 'The end']);
});

test("only the channel's editors correct cues", async () => {
  const stranger = await captionStudio(cluster, 'stranger');
  const change = { old_start_ms: 1000, old_text: 'Hello', text: 'Mine' };
  const path = `${video}/captions/en/cues`;
  assert.equal((await mara.ask('POST', path, change, stranger.owner)).status, 403);
  assert.equal((await node.fetch(API + path, { method: 'POST', body: '{}' })).status, 401);
});

test('a clip has only its own cues, and both follow the audience', async () => {
  const range = { broadcast: film.broadcast, from_ms: 12_500, to_ms: 18_000 };
  const clip = `/clips/${(await mara.must('POST', '/clips', { ...range, title: 'End' })).clip}`;
  assert.deepEqual(await texts(clip), ['The end']);
  assert.equal((await node.json(API + clip)).captions[0].cues, 1);
  const paths = [video, clip].map((of) => `${of}/transcript?language=en&shared=1`);
  for (const path of paths) assert.equal(await statusOf(relay, path), 200);
  await mara.must('PUT', `/audience/${film.broadcast}`, { audience: 'invited' });
  for (const path of paths) {
    assert.equal(await statusOf(node, path), 403);
    await until('the relay', async () => (await statusOf(relay, path)) === 403);
  }
  assert.equal((await mara.ask('GET', `${video}/transcript?language=en`)).cues.length, 2);
  await mara.must('PUT', `/audience/${film.broadcast}`, { audience: 'public' });
  await mara.must('PUT', `/trash/${film.broadcast}`);
  assert.equal(await statusOf(node, paths[0]), 404);
  assert.deepEqual(await texts(clip), ['The end']);
});
