// Three nodes share one speech server, which handles one request at a time.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Chat } from '../lib/chat.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { SMALL } from '../lib/recording.mjs';
import { setTiming } from '../lib/time/timing.mjs';
import { uploader } from '../uploads/upload.mjs';
import { sendFilm } from './live_show.mjs';
import { SENTENCES, speechFilm } from './speech.mjs';
import { startSpeechServer } from './speech_server.mjs';

const KEY = 'the-key-of-the-speech-server';
const WORK_MS = 300_000;
setTiming({ CALL_SPEECH_QUEUE: 4000, SPEECH_LIVE_QUEUE: 60000, SPEECH_LIVE_RESPONSE: 40000 });

let cluster, server, film;
before(async () => {
  server = await startSpeechServer({ key: KEY });
  cluster = await Cluster.start(`${SMALL}media.ladder = none
speech.url = ${server.url}/v1/
speech.key = ${KEY}
speech.timeout_ms = ${WORK_MS}`);
  film = await speechFilm(join(cluster.dir, 'film.mp4'), { sentences: SENTENCES.slice(1, 2) });
});
after(async () => {
  await cluster?.stop();
  await server?.close();
});

async function captionedChannel(name, mode, language = 'en') {
  const channel = await uploader(cluster, name);
  await channel.must('POST', '', { language, title: name });
  await channel.must('PUT', '/settings', { auto_captions: mode });
  return {
    ...channel,
    upload: async () => channel.published(await channel.send(readFileSync(film.path))),
    async textOf({ broadcast }) {
      const read = (what) => channel.ask('GET', `/broadcasts/${broadcast}/${what}`);
      await until('the end', async () => (await read('transcription')).state === 'done', WORK_MS);
      const { cues } = await read(`transcript?language=${language}`);
      return cues.map(({ text }) => text).join(' ');
    },
  };
}

test('a failing server is a problem of the node, and blocked terms are masked', async (t) => {
  const ana = await captionedChannel('ana', 'recordings', 'pt-BR');
  const { token } = ana.owner;
  const chat = await until('the room', () =>
    Chat.open(cluster.nodes[0].ws, { room: 'ana', token }),
  );
  t.after(() => chat.close());
  await chat.must('filter', { pattern: 'turnip*', action: 'block' });
  await chat.must('filter', { pattern: 'parsnips', action: 'hold' });
  const problems = async () =>
    JSON.parse(await cluster.cli('cluster', 'status', '--json')).problems.filter(
      ({ kind }) => kind === 'speech',
    );
  server.script = () => ({ status: 500, body: `no memory for ${KEY}` });
  const video = await ana.upload();
  const problem = await until('the problem', async () => (await problems())[0]);
  assert.match(problem.text, /^the speech server 127.0.0.1 responds with status 500; see its log/);
  assert.equal(problem.failure, false);
  const log = cluster.nodes.find(({ name }) => name === problem.node).logTail(10000);
  assert.match(log, /speech_failed .*no memory for \[hidden\]/);
  assert.ok(!log.includes(KEY));

  server.script = () => 'Turnips and parsnips';
  assert.equal(await ana.textOf(video), '*** and parsnips');
  assert.equal(server.requests.at(-1).fields.language, 'pt');
});

test('a backlog on all nodes delays a live request by one request', async (t) => {
  const channels = [];
  for (const name of ['bo', 'cy', 'di', 'ed']) {
    channels.push(await captionedChannel(name, 'recordings'));
  }
  const onAir = await captionedChannel('onair', 'live');
  const earlier = server.requests.length;
  const requests = () => server.requests.slice(earlier);
  const waiting = () =>
    Promise.all(cluster.nodes.map((node) => node.metric('weir_speech_requests_waiting')));
  const sum = (numbers) => numbers.reduce((a, b) => a + b);
  server.script = () => `Passage ${server.requests.length}`;
  server.hang();
  const videos = await Promise.all(channels.map((channel) => channel.upload()));
  const isFull = async () => requests().length > 0 && sum(await waiting()) === 2;
  await until('a piece on each node', isFull, WORK_MS);
  assert.equal(requests().length, 1);

  const encoder = sendFilm(film.path, `${cluster.nodes[0].rtmp}/${onAir.key}`, { loops: true });
  t.after(() => encoder.kill());
  await until('an utterance', async () => requests().length > 1 || sum(await waiting()) > 2);
  server.resume();
  assert.match((await until('the next request', () => requests()[1])).fields.prompt, /onair/);
  encoder.kill();
  for (const [i, channel] of channels.entries()) {
    assert.match(await channel.textOf(videos[i]), /^Passage/);
  }
});
