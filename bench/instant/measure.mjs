// The viewers are plain sockets that count bytes, so that they leave the edge its core.
import { connect } from 'node:net';
import { join } from 'node:path';
import { sleep, until } from '../../tests/e2e/lib/cluster.mjs';
import { liveReady } from '../../tests/e2e/lib/hls.mjs';
import { cpuSeconds, film, print, sendFilm, stops, withCluster } from '../lib/run.mjs';

const viewers = Number(process.argv[2] ?? 1000);
const SECONDS = 16;
const REQUEST =
  'GET /hls/river/source.ws HTTP/1.1\r\nHost: bench\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n' +
  `Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: ${Buffer.alloc(16).toString('base64')}\r\n\r\n`;
const PONG = Buffer.from([0x8a, 0x81, 0, 0, 0, 0, 0]);

await withCluster('media.ladder = none\nlimits.chat_per_address = 0', async (cluster) => {
  const [origin, edge] = cluster.nodes;
  const { key } = await cluster.channel('river');
  sendFilm(film(join(cluster.dir, 'film.mp4'), '1280x720', 30, '2900k'), `${origin.rtmp}/${key}`);
  await until('the stream', () => liveReady(edge, 'river'));
  const onread = { buffer: Buffer.alloc(1 << 20), callback() {} };
  const sockets = [];
  stops.push(() => sockets.forEach((socket) => socket.destroy()));
  while (sockets.length < viewers) {
    sockets.push(connect({ host: '127.0.0.1', port: edge.ports.http, onread }));
    sockets.at(-1).write(REQUEST);
    await sleep(2);
  }
  await sleep(3000);
  sockets.forEach((socket) => socket.write(PONG));
  const [cpu, bytes, since] = [
    cpuSeconds(edge.process.pid),
    sockets.map((socket) => socket.bytesRead),
    Date.now(),
  ];
  await sleep(SECONDS * 1000);
  const took = (Date.now() - since) / 1000;
  print('instant.viewers', viewers, 'viewers');
  print('instant.edge_cpu', (100 * (cpuSeconds(edge.process.pid) - cpu)) / took, '%', 1);
  print(
    'instant.slowest_viewer',
    (Math.min(...sockets.map((socket, i) => socket.bytesRead - bytes[i])) * 8e-6) / took,
    'Mbit/s',
    2,
  );
});
