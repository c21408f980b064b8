// What pauses live recognition, and what does not. The node may encode one quality.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { withCaptions } from '../lib/captions.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { total } from '../lib/metrics.mjs';
import { SMALL } from '../lib/recording.mjs';
import { ffmpeg } from '../uploads/upload.mjs';
import { captionedShow, expectNoRequests, getsCue } from './captioned_show.mjs';
import { SENTENCES, speechFilm } from './speech.mjs';
import { startSpeechServer } from './speech_server.mjs';

const QUALITIES = ['28p', '20p'];
const RESUME_MS = 180_000;

let cluster, node, server, loop;
before(async () => {
  server = await startSpeechServer();
  server.script = (request) => `Utterance ${server.requests.indexOf(request)}`;
  const config = `${SMALL}media.ladder = ${QUALITIES.join(' ')} audio
media.encode = on_demand
media.encode_budget = 1
media.segment_ms = 1000
speech.url = ${server.url}`;
  cluster = await Cluster.start(config, undefined, 1);
  [node] = cluster.nodes;
  const sentences = SENTENCES.slice(1, 2);
  loop = await speechFilm(join(cluster.dir, 'loop.mp4'), { sentences, pauseSeconds: 0 });
});
after(async () => {
  await cluster?.stop();
  await server?.close();
});

const show = (t, name, options) =>
  captionedShow(t, name, { cluster, server, film: loop, ...options });

async function resumes(channel, viewer) {
  const isWorking = async () => (await channel.health()).state === 'working';
  await until('the end of the pause', isWorking, RESUME_MS, 500);
  await getsCue(viewer);
  assert.match(viewer.cues.at(-1).text, /^Utterance/);
}

/** Five minutes of speech, with the encoder's captions in the first 4 s. */
async function filmWithCaptions() {
  const picture = '-f lavfi -i color=size=64x36:rate=30 -t 4 -preset ultrafast -g 30 -f h264 -';
  const plain = await ffmpeg(picture, cluster.dir);
  const video = [withCaptions(plain, 'Good evening'), ...Array(74).fill(plain)];
  writeFileSync(join(cluster.dir, 'own.h264'), Buffer.concat(video));
  await ffmpeg(
    '-r 30 -i own.h264 -stream_loop 74 -i loop.mp4 -map 0 -map 1:a -c copy own.mp4',
    cluster.dir,
  );
  return { path: join(cluster.dir, 'own.mp4') };
}

test('live captions work while qualities are paused or refused', async (t) => {
  const ada = await show(t, 'ada');
  const viewer = await ada.watch();
  const count = (what) => total(cluster, `weir_transcode_${what}_qualities`);
  await until('paused qualities', async () => (await count('paused')) === QUALITIES.length);
  await getsCue(viewer);
  assert.equal(await count('paused'), QUALITIES.length);

  const request = async (name) => (await node.fetch(`/hls/ada/${name}.m3u8`)).text();
  const isRefused = async () => {
    await Promise.all(QUALITIES.map(request));
    return (await count('refused')) === 1;
  };
  await until('a refused quality', isRefused, 60_000, 500);
  await getsCue(viewer);
  assert.equal(await count('refused'), 1);
});

// A pause lasts a minute, so these run at the same time.
describe('live recognition', { concurrency: true }, () => {
  test("pauses for a token's cues in its language, until they stop", async (t) => {
    const omar = await show(t, 'omar');
    const viewer = await omar.watch();
    await omar.say({ language: 'de', text: 'Guten Abend' });
    await until('a request', () => omar.requests().length > 0);
    await omar.say({ text: 'Good evening' });
    await omar.says('paused', 'token');
    await expectNoRequests(omar);
    assert.equal(viewer.cues.at(-1).text, 'Good evening');
    await resumes(omar, viewer);
  });

  test("pauses for the encoder's captions, until they stop", async (t) => {
    const ines = await show(t, 'ines', { film: await filmWithCaptions(), loops: false });
    const viewer = await ines.watch();
    await ines.says('paused', 'encoder');
    await expectNoRequests(ines);
    await resumes(ines, viewer);
  });
});
