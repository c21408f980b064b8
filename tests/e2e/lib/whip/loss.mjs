// A line that loses packets, and what remains of the pictures. Benchmarks use it too, so it starts
// no test runner.
import { execFile } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { promisify } from 'node:util';
import { ffmpegInput } from '../names.mjs';

export const QUIET = ['-v', 'error', '-nostdin'];
export const ffmpeg = (...args) =>
  promisify(execFile)('ffmpeg', [...QUIET, ...args], { maxBuffer: 1 << 28 });

/** A hash of each decoded picture. Fails without sound. */
export async function pictures(input) {
  const { stdout } = await ffmpeg(
    ...ffmpegInput(input),
    '-map',
    '0:v:0',
    '-map',
    '0:a:0',
    '-vsync',
    'passthrough',
    '-f',
    'framemd5',
    '-',
  );
  return [...stdout.matchAll(/^0,.* (\w+)$/gm)].map((m) => m[1]);
}

/** Relays one caller's UDP packets to `port`, and loses `share` of them in both directions.
 * Each way takes `delayMs`. */
export async function lossyRelay(port, share, delayMs = 0) {
  const socket = createSocket({ type: 'udp4', recvBufferSize: 1 << 22 });
  let caller,
    random = 14,
    isOpen = true;
  const close = () => {
    isOpen = false;
    socket.close();
  };
  const relay = { share, lost: 0, close };
  socket.on('message', (packet, from) => {
    if (from.port !== port) caller = from.port;
    random = (random * 48271) % 0x7fffffff;
    const pass = () =>
      isOpen && socket.send(packet, from.port === port ? caller : port, '127.0.0.1');
    if (random / 0x7fffffff < relay.share) relay.lost++;
    else if (delayMs > 0) setTimeout(pass, delayMs);
    else pass();
  });
  await new Promise((done) => socket.bind(0, '127.0.0.1', done));
  relay.port = socket.address().port;
  relay.url = `srt://127.0.0.1:${relay.port}`;
  return relay;
}
