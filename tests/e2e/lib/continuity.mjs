// Viewers of a live channel that note everything a player would notice.
import assert from 'node:assert/strict';
import { until } from './cluster.mjs';
import { instantUrl, watchInstant } from './instant.mjs';

const PART_URIS = /#EXT-X-PART:.*URI="([^"]+)"/g;
const HINT = /PRELOAD-HINT.*URI="([^"]+part-(\d+)\.(\d+)[^"]+)"/;

class Viewer {
  faults = [];
  arrivals = []; // of parts or pictures, in ms

  constructor(name) {
    this.name = name;
  }

  /** The longest time between two arrivals since the last call. */
  takeLongestGapMs() {
    const times = this.arrivals.slice(this.measured ?? 0);
    this.measured = this.arrivals.length - 1;
    return Math.round(Math.max(...times.slice(1).map((time, i) => time - times[i])));
  }
}

/** An LL-HLS player: it holds a reload and the hinted part, and reads every part. */
export class PartViewer extends Viewer {
  perSecond = 2;
  #read = new Set();
  #isStopped = false;
  #position = 0;

  constructor(node, channel) {
    super(`LL-HLS at ${node.name}`);
    Object.assign(this, { node, folder: `/hls/${channel}/` });
    this.done = this.#run().catch((e) => this.faults.push(`${e.message}: ${e.cause?.message}`));
  }

  async #get(uri) {
    const answer = await this.node.fetch(this.folder + uri);
    const text = await answer.text();
    if (answer.status === 200) return text;
    this.faults.push(`${uri}: ${answer.status} ${text}`);
  }

  async #readPart(uri) {
    if (this.#read.has(uri)) return;
    this.#read.add(uri);
    if (await this.#get(uri)) this.arrivals.push(performance.now());
  }

  async #reload(query) {
    const text = await this.#get(`source.m3u8${query}`);
    if (!text) return;
    assert.match(text, HINT);
    const [, hint, msn, part] = HINT.exec(text);
    const position = 1000 * Number(msn) + Number(part);
    if (position < this.#position) this.faults.push(`back from ${this.#position} to ${position}`);
    this.#position = position;
    const listed = [...text.matchAll(PART_URIS)].map(([, uri]) => uri);
    return { listed, hint, query: `?_HLS_msn=${msn}&_HLS_part=${part}` };
  }

  async #run() {
    let playlist = await this.#reload('');
    for (const uri of playlist.listed) this.#read.add(uri);
    while (!this.#isStopped) {
      const hinted = this.#readPart(playlist.hint);
      const [next] = await Promise.all([this.#reload(playlist.query), hinted]);
      playlist = (await this.#reload('')) ?? next ?? playlist;
      for (const uri of playlist.listed) await this.#readPart(uri);
    }
  }

  stop() {
    this.#isStopped = true;
    return this.done;
  }
}

/** A viewer in instant mode. With `maySkip`, it may continue at a later key frame. */
export class PictureViewer extends Viewer {
  maySkip = false;

  /** A node refuses the connection if its source takes long to open. */
  static async connect(node, channel, fps) {
    let line;
    await until(`a first picture from ${node.name}`, () => {
      if (!line || line.socket.readyState === line.socket.CLOSED) {
        line = watchInstant(instantUrl(node, channel, 'source'));
      }
      return line.chunks.length > 0;
    });
    return new PictureViewer(node, line, fps);
  }

  constructor(node, { socket, chunks }, fps) {
    super(`instant mode at ${node.name}`);
    Object.assign(this, { socket, perSecond: fps });
    socket.on('close', (code) => this.faults.push(`closed with ${code}`));
    socket.on('message', () => {
      const [last, next] = chunks.slice(-2);
      const step = Math.round((next.time - last.time) * fps);
      const isSkip = this.maySkip && next.isKey && step > 1;
      if (step !== 1 && !isSkip) this.faults.push(`${next.time} s follows ${last.time} s`);
      this.arrivals.push(performance.now());
    });
  }

  stop() {
    this.socket.removeAllListeners('close').close();
  }
}

/** Waits until each viewer has received about so many more seconds, and none has a fault. */
export async function watchOn(viewers, seconds) {
  const goals = viewers.map((v) => v.arrivals.length + seconds * v.perSecond);
  const faults = () => viewers.flatMap((v) => v.faults.map((fault) => `${v.name}: ${fault}`));
  const hasAll = () => viewers.every((v, i) => v.arrivals.length >= goals[i]);
  await until('more video', () => hasAll() || faults().length > 0);
  assert.deepEqual(faults(), []);
}
