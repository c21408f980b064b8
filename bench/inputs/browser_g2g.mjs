// The delay from a browser's camera to a viewer at another node. The camera is a canvas of 640x360
// that shows the time as bars. The viewer reads them from each picture that it presents.
import { openAs } from '../../tests/e2e/lib/browser.mjs';
import { sleep, until } from '../../tests/e2e/lib/cluster.mjs';
import { account } from '../../tests/e2e/lib/room.mjs';
import { goLive, launchWithDevices, storesMore } from '../../tests/e2e/studio/controls.mjs';
import { percentile, print, stops, withCluster } from '../lib/run.mjs';

const SETTLE_MS = 6000;

/** Runs in the streamer's page. */
function clockCamera() {
  const ask = navigator.mediaDevices.getUserMedia.bind(navigator.mediaDevices);
  const canvas = Object.assign(document.createElement('canvas'), { width: 640, height: 360 });
  const pen = canvas.getContext('2d', { alpha: false });
  setInterval(() => {
    const now = Date.now();
    for (let bit = 0; bit < 16; bit++) {
      pen.fillStyle = (now >> bit) & 1 ? '#fff' : '#000';
      pen.fillRect(bit * 40, 0, 40, 360);
    }
  }, 1000 / 30);
  navigator.mediaDevices.getUserMedia = async (wanted) =>
    wanted.video ? canvas.captureStream() : ask(wanted);
}

/** Runs in the viewer's page. */
async function readDelays(durationMs) {
  const video = document.querySelector('video');
  const pen = new OffscreenCanvas(16, 1).getContext('2d', { willReadFrequently: true });
  const delays = [];
  const read = (_, { expectedDisplayTime }) => {
    const shownMs = Date.now() + Math.max(0, expectedDisplayTime - performance.now());
    pen.drawImage(video, 0, 0, 16, 1);
    const reds = pen.getImageData(0, 0, 16, 1).data.filter((_, i) => i % 4 === 0);
    delays.push((shownMs - reds.reduce((n, red, bit) => n | ((red >> 7) << bit), 0)) & 0xffff);
    video.requestVideoFrameCallback(read);
  };
  video.requestVideoFrameCallback(read);
  await new Promise((done) => setTimeout(done, durationMs));
  return delays;
}

export async function measureBrowserDelay({ quick }) {
  await withCluster('', async (cluster) => {
    const browser = await launchWithDevices();
    const cleanup = { after: (stop) => stops.push(stop) };
    cleanup.after(() => browser.close());
    const owner = await account(cluster, 'camera');
    await cluster.create('/api/admin/channels', { name: 'camera', owner: 'camera' });
    const page = await openAs(cleanup, browser, cluster.nodes[0], owner, '/-/go-live');
    await page.evaluate(clockCamera);
    await goLive(page);
    await storesMore(cluster.nodes[1], 'camera', 1);
    const viewer = await browser.newPage({ viewport: { width: 800, height: 600 } });
    await viewer.goto(`${cluster.nodes[1].http}/camera`);
    await until('a picture', () => viewer.evaluate('document.querySelector("video").videoWidth'));
    await sleep(SETTLE_MS);
    const delays = await viewer.evaluate(readDelays, quick ? 8000 : 40_000);
    if (delays.length === 0) throw new Error('the viewer has presented no picture');
    print('inputs.browser_g2g_ms', percentile(delays, 50), 'ms');
    print('inputs.browser_g2g_p95_ms', percentile(delays, 95), 'ms');
  });
}
