// An encoder that costs little CPU time, and reconnects as OBS does behind a load balancer.
import { execFileSync } from 'node:child_process';
import { pipeline } from 'node:stream';
import { Child } from '../child.mjs';
import { sleep } from '../cluster.mjs';

export const FPS = 15;
export const FILM_SECONDS = 16;
const RECONNECT_MS = 2000;
const READY_LIMIT_MS = 2000;

const words = (text) => text.split(/\s+/);

/** Writes eight segments of 2 s. That length is a whole number of audio frames, so it loops. */
export function makeFilm(path, { size = '320x180', fps = FPS, hasAudio = true } = {}) {
  const audio = hasAudio ? '-f lavfi -i sine=sample_rate=48000 -c:a aac -b:a 32k' : '';
  const options = `-v error -f lavfi -i testsrc=size=${size}:rate=${fps} ${audio} -t ${FILM_SECONDS}
    -c:v libx264 -preset ultrafast -tune zerolatency -pix_fmt yuv420p -g ${2 * fps}`;
  execFileSync('ffmpeg', [...words(options), path]);
  return path;
}

const output = (patienceS = 5) => words(`-c copy -rw_timeout ${patienceS * 1e6} -f flv`);

/** One connection. It gives up when the node takes no data for `patienceS`. */
export function sendFilm(film, url, { speed = 1, repeats = -1, patienceS } = {}) {
  const input = words(`-v error -readrate ${speed} -stream_loop ${repeats} -i`);
  return new Child('ffmpeg', [...input, film, ...output(patienceS), url]);
}

/** The same for FLV that is produced on demand. @param {Iterable<Buffer>} flv */
export function sendStream(flv, url) {
  const input = words('-v error -readrate 1 -f flv -i pipe:0');
  const child = new Child('ffmpeg', [...input, ...output(), url], { stdio: 'pipe' });
  pipeline(flv, child.stdin, () => {}); // the pipe breaks when the connection ends
  return child;
}

export function isReady(node) {
  const response = node.fetch('/readyz', { signal: AbortSignal.timeout(READY_LIMIT_MS) });
  return response.then(({ ok }) => ok).catch(() => false);
}

export class Encoder {
  disconnects = 0;
  keepsNode = false;
  #isStopped = false;

  /** Sends to `node`, and after a failure to the next of `nodes` that is ready. */
  constructor({ film, key, node, nodes, app = 'live', send = sendFilm }) {
    this.send = send;
    this.node = node;
    this.nodes = nodes;
    this.#keepSending(film, `/${app}/${key}`);
  }

  async #keepSending(film, path) {
    while (!this.#isStopped) {
      this.child = this.send(film, new URL(path, this.node.rtmp).href);
      await this.child.ended;
      this.disconnects++;
      await this.#chooseNode();
    }
  }

  async #chooseNode() {
    while (!this.#isStopped) {
      await sleep(RECONNECT_MS);
      if (this.keepsNode) return;
      for (let tries = 0; tries < this.nodes.length; tries++) {
        this.node = this.nodes[(this.nodes.indexOf(this.node) + 1) % this.nodes.length];
        if (await isReady(this.node)) return;
      }
    }
  }

  stop() {
    this.#isStopped = true;
    this.child.kill();
  }

  /** Unlike `stop`, it tells the node that the stream is over. */
  async finish() {
    this.#isStopped = true;
    this.child.kill('SIGTERM');
    await this.child.ended;
  }
}
