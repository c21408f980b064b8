// The studio on a line that is slow, or breaks.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { pipeline } from 'node:stream';
import { after, before, test } from 'node:test';
import { Cluster, sleep, until } from '../lib/cluster.mjs';
import {
  CONFIG,
  assertEachPictureOnce,
  button,
  endBroadcast,
  goLive,
  launchWithDevices,
  numberPictures,
  openStudio,
  panelOf,
  shows,
  smallDevices,
  storesMore,
} from './studio.mjs';

const PACKET_BYTES = 4000;
let cluster, browser, node;
before(async () => {
  cluster = await Cluster.start(CONFIG, undefined, 1, { direct: 'the line is its proxy' });
  [node] = cluster.nodes;
  browser = await launchWithDevices();
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

/** Each connection uploads at most `bps`. While `isDown`, none is made. */
async function openLine(t, bps) {
  const sockets = [];
  const line = { bps, cut: () => sockets.splice(0).forEach((socket) => socket.destroy()) };
  async function* throttle(chunks) {
    for await (const chunk of chunks) {
      for (let at = 0; at < chunk.length; at += PACKET_BYTES) {
        const packet = chunk.subarray(at, at + PACKET_BYTES);
        yield packet;
        if (line.bps < Infinity) await sleep((packet.length * 8000) / line.bps);
      }
    }
  }
  const server = createServer((down) => {
    if (line.isDown) return down.destroy();
    const up = connect(node.ports.http, '127.0.0.1');
    sockets.push(up, down);
    pipeline(down, throttle, up, () => {});
    return pipeline(up, down, () => {});
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close() && line.cut());
  return Object.assign(line, { http: `http://127.0.0.1:${server.address().port}` });
}

/** Runs in the page. Grain uses up any bit rate. */
function addGrain() {
  window.VideoFrame = class extends VideoFrame {
    constructor(canvas, options) {
      const grain = new ImageData(canvas.width, canvas.height);
      const pixels = new Uint32Array(grain.data.buffer);
      for (const i of pixels.keys()) pixels[i] = 0xff606060 + 0x10101 * ((Math.random() * 48) | 0);
      canvas.getContext('2d').putImageData(grain, 0, 0);
      super(canvas, options);
    }
  };
}

test('on a slow line the bit rate falls until the stream catches up', async (t) => {
  const at = await openLine(t, 400_000);
  const scripts = [smallDevices, numberPictures, addGrain];
  const { page } = await openStudio(t, { cluster, browser, at }, 'slow', scripts);
  const mbits = async () => parseFloat(await panelOf(page).getByText('Mbit/s').innerText());
  let [sent, received] = [0, 0];
  page.on('websocket', (socket) => {
    if (!socket.url().includes('/api/publish')) return;
    socket.on('framesent', ({ payload }) => (sent += payload.length));
    socket.on('framereceived', ({ payload }) => (received = JSON.parse(payload).received_bytes));
  });
  await goLive(page);
  await shows(page, 'Your connection is slow');
  await until('a rate that fits', async () => (await mbits()) < 0.4);
  await until('an empty queue', () => sent - received < 20_000);
  const low = await mbits();
  t.diagnostic(`${low} Mbit/s on a line of 0.4`);
  at.bps = Infinity;
  await until('a higher rate', async () => (await mbits()) > low);
  const url = await endBroadcast(page, node, 'slow');
  await assertEachPictureOnce(t, page, url);
  assert.doesNotMatch(await (await fetch(url)).text(), /DISCONTINUITY\n/);
});

test('a line that breaks loses no picture, also while the broadcast ends', async (t) => {
  const at = await openLine(t, Infinity);
  const scripts = [smallDevices, numberPictures];
  const { page } = await openStudio(t, { cluster, browser, at }, 'torn', scripts);
  const morePictures = async (n) => {
    const from = await page.evaluate('pictures');
    await until('pictures', async () => (await page.evaluate('pictures')) > from + n);
  };
  await goLive(page);
  for (const pictures of [0, 15, 30]) {
    await storesMore(node, 'torn', 1);
    await morePictures(pictures);
    at.cut();
  }
  await storesMore(node, 'torn', 2);
  at.isDown = true;
  at.cut();
  await shows(page, 'Reconnecting');
  await morePictures(60);
  const ended = endBroadcast(page, node, 'torn');
  await shows(page, 'Saving the rest');
  assert.ok(await button(page, 'End the broadcast').isDisabled());
  at.isDown = false;
  await assertEachPictureOnce(t, page, await ended);
});
