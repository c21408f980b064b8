// A council's channel with uploaded meetings, for the tests of the web app's captions.
import assert from 'node:assert/strict';
import { until } from '../lib/cluster.mjs';
import { H264, makeFile, uploader } from '../uploads/upload.mjs';

export const PHONE = { viewport: { width: 390, height: 844 }, hasTouch: true, isMobile: true };

/** `[seconds, text]` of a meeting of two minutes. */
export const MINUTES = [
  [0, 'Good evening, and welcome.'],
  [20, 'We begin with the cycle'],
  [25, 'lane on Station Road.'],
  [60, 'The <b>allotments</b> & the café are next.'],
  [90, 'The playground needs a new fence.'],
  [110, 'A cycle lane needs paint.'],
];

function webVtt(cues, seconds) {
  const time = (at) => new Date(Math.round(at * 1000)).toISOString().slice(11, 23);
  const escaped = (text) => text.replaceAll('&', '&amp;').replaceAll('<', '&lt;');
  const blocks = cues.map(
    ([at, text]) => `${time(at)} --> ${time(at + seconds)}\n${escaped(text)}`,
  );
  return `WEBVTT\n\n${blocks.join('\n\n')}\n`;
}

export async function council(cluster, name) {
  const channel = await uploader(cluster, name);
  const add = async (title, file) => {
    const id = await channel.send(file, { metadata: { title } });
    await channel.published(id);
    return id;
  };
  return {
    ...channel,
    add,
    /** Publishes a silent film. Resolves with its id. */
    async film(title, seconds = 120) {
      const words = `-f lavfi -i testsrc2=size=160x90:rate=4 -t ${seconds} ${H264}`;
      return add(title, await makeFile(cluster.dir, `${name}-${seconds}.mp4`, words));
    },
    /** Each cue lasts `seconds`. */
    async caption(id, language, cues, seconds = 5) {
      const url = `/api/channels/${name}/broadcasts/${id}/captions/${language}`;
      const request = { method: 'PUT', headers: channel.login, body: webVtt(cues, seconds) };
      const answer = await cluster.nodes[0].fetch(url, request);
      assert.equal(answer.status, 200, await answer.text());
    },
  };
}

/** Pauses the video once it has begun, so that its position is the test's choice. */
export function pause(page) {
  const tryPause = () => {
    const video = document.querySelector('video');
    const hasBegun = video?.played.length > 0;
    if (hasBegun) video.pause();
    return hasBegun;
  };
  return until('the video', () => page.evaluate(tryPause));
}

export function isAt(page, seconds) {
  const time = () => document.querySelector('video').currentTime;
  return until(
    `second ${seconds}`,
    async () => Math.abs((await page.evaluate(time)) - seconds) < 0.2,
  );
}
