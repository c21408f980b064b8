// Live captions from a real recogniser. On a busy machine, it needs longer than live requests may.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { SMALL } from '../lib/recording.mjs';
import { setTiming } from '../lib/time/timing.mjs';
import { captionedShow } from './captioned_show.mjs';
import { SENTENCES, speechFilm, wordErrorRate } from './speech.mjs';
import { startSpeechServer } from './speech_server.mjs';
import { textAt } from './studio.mjs';

const SYNC_SECONDS = 0.3;
const WORK_MS = 120_000;
setTiming({ SPEECH_LIVE_QUEUE: 60000, SPEECH_LIVE_RESPONSE: 40000 });

let cluster, server;
before(async () => {
  server = await startSpeechServer();
  const config = `${SMALL}media.ladder = none
media.segment_ms = 1000
speech.url = ${server.url}`;
  cluster = await Cluster.start(config, undefined, 1);
});
after(async () => {
  await cluster?.stop();
  await server?.close();
});

test('viewers get the spoken words, and the recording has them at their times', async (t) => {
  const sentences = [SENTENCES[1], SENTENCES[4]];
  // The show must outlast the recogniser, however slow that is.
  const options = { sentences, leadSeconds: 6, pauseSeconds: 3, tailSeconds: WORK_MS / 1000 };
  const film = await speechFilm(join(cluster.dir, 'words.mp4'), options);
  const mara = await captionedShow(t, 'mara', { cluster, server, film, loops: false });
  const viewer = await mara.watch();
  await mara.says('working');
  assert.match(
    await textAt(cluster.nodes[0], '/hls/mara/master.m3u8'),
    /TYPE=SUBTITLES.*LANGUAGE="en"/,
  );
  await until('both sentences', () => viewer.cues.length >= 2, WORK_MS);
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
