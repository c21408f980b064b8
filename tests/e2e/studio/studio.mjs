// Opens the studio of Go live, and checks what it has recorded.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { openAs } from '../lib/browser.mjs';
import { recording } from '../lib/media.mjs';
import { ffmpegInput } from '../lib/names.mjs';
import { SMALL, studio } from '../lib/recording.mjs';
import { join, logInAs } from '../lib/site.mjs';
import { button, panelOf } from './controls.mjs';

export * from './controls.mjs';

export const CONFIG = `${SMALL}media.ladder = none\n`;

/** Runs in the page. Small pictures save CPU time. */
export function smallDevices() {
  for (const name of ['getUserMedia', 'getDisplayMedia']) {
    const ask = navigator.mediaDevices?.[name].bind(navigator.mediaDevices);
    if (!ask) return;
    navigator.mediaDevices[name] = async ({ video, audio }) => {
      const stream = await ask({ audio, video: video && { ...video, width: 256, height: 144 } });
      window.tracks = [...(window.tracks ?? []), ...stream.getTracks()];
      return stream;
    };
  }
}

/** Runs in the page. Each picture that is encoded gets its number, as 16 bars along its top. */
export function numberPictures() {
  window.pictures = 0;
  window.VideoFrame = class extends VideoFrame {
    constructor(canvas, options) {
      const pen = canvas.getContext('2d');
      for (let bit = 0; bit < 16; bit++) {
        pen.fillStyle = (window.pictures >> bit) & 1 ? '#fff' : '#000';
        pen.fillRect((bit * canvas.width) / 16, 0, canvas.width / 16, 32);
      }
      window.pictures++;
      super(canvas, options);
    }
  };
}

/** Creates a channel, and opens its Go live after `scripts` have run. */
export async function openStudio(
  t,
  { cluster, browser, at = cluster.nodes[0] },
  name,
  scripts,
  options,
) {
  const channel = await studio(cluster, name);
  const page = await openAs(t, browser, at, channel.owner, '/healthz', options);
  for (const script of scripts) await page.addInitScript(script);
  await page.goto(`${at.http}/-/go-live`);
  return { page, channel };
}

export const passArrives = (page) =>
  page.waitForResponse((answer) => answer.url().endsWith('/pass') && answer.ok());

/** As openStudio, with a log-in instead of a token. Only that gets a pass for other nodes. */
export async function openLoggedIn(t, site, name, scripts) {
  const at = site.at ?? site.cluster.nodes[0];
  const owner = await join(site.cluster, name);
  await owner.must('POST', '/api/channels', {});
  const page = await openAs(t, site.browser, at, undefined, '/healthz');
  await logInAs(page.context(), owner, at);
  await page.context().grantPermissions(['camera', 'microphone']); // else WebRTC needs a route
  for (const script of scripts) await page.addInitScript(script);
  await Promise.all([passArrives(page), page.goto(`${at.http}/-/go-live`)]);
  return { page, owner };
}

/** Returns the address of the recording's source. */
export async function endBroadcast(page, node, name) {
  await button(page, 'End the broadcast').click();
  await button(page, 'Start the broadcast').waitFor();
  assert.deepEqual(await panelOf(page).getByRole('alert').allInnerTexts(), []);
  return node.http + (await recording(node, name)).of('source');
}

export async function decode(url, output) {
  const args = ['-v', 'error', ...ffmpegInput(url), ...output.split(' '), '-'];
  const options = { encoding: 'buffer', maxBuffer: 1 << 28 };
  return (await promisify(execFile)('ffmpeg', args, options)).stdout;
}

/** The brightness of `width` fields of each picture's `crop`. */
export const brightness = (url, crop, width) =>
  decode(
    url,
    `-vf crop=${crop},scale=${width}:1:flags=area -vsync passthrough -pix_fmt gray -f rawvideo`,
  );

export async function assertEachPictureOnce(t, page, url) {
  const bars = await brightness(url, 'iw:16:0:8', 16);
  const numberAt = (_, i) =>
    bars.subarray(16 * i, 16 * i + 16).reduce((n, grey, bit) => n | ((grey >> 7) << bit), 0);
  const numbers = Array.from({ length: bars.length / 16 }, numberAt);
  const steps = numbers.map((n, i) => [numbers[i - 1] ?? -1, n]);
  assert.deepEqual(
    steps.filter(([before, n]) => n !== before + 1),
    [],
  );
  assert.equal(numbers.length, await page.evaluate('pictures'));
  t.diagnostic(`${numbers.length} pictures, each once`);
}
