// Clients that check what caches and players rely on.
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { launch } from '../lib/browser.mjs';
import { Child } from '../lib/child.mjs';
import { sleep, top, until } from '../lib/cluster.mjs';

const POLL_MS = 150;
const HINT = /^#EXT-X-PRELOAD-HINT:.*part-(\d+)\.(\d+).*/m;
const MEDIA = /[\da-f]{16}\/source\/[\w.-]+/g;

async function download(url) {
  const response = await fetch(url);
  return { status: response.status, body: Buffer.from(await response.arrayBuffer()) };
}

/** Polls a channel at each server. No playlist may go back, and no URL may have two contents. */
export class Witness {
  /** The hash of each path that it has loaded. */
  contents = new Map();
  #positions = new Map();
  #faults = [];
  #isStopped = false;

  constructor(t, servers, channel) {
    this.folder = `/hls/${channel}/`;
    for (const server of servers) this.#follow(server);
    t.after(() => {
      this.#isStopped = true;
    });
  }

  async #follow(server) {
    const loaded = new Set();
    while (!this.#isStopped) {
      await this.#reload(server, loaded).catch(() => loaded.clear()); // the server is down
      await sleep(POLL_MS);
    }
  }

  async #reload(server, loaded) {
    const text = String((await download(`${server.http}${this.folder}source.m3u8`)).body);
    const hint = HINT.exec(text);
    if (!hint) return;
    for (const uri of text.replace(HINT, '').match(MEDIA)) {
      if (!loaded.has(uri) && (await this.#load(server, this.folder + uri))) loaded.add(uri);
    }
    const position = Number(hint[1]) + Number(hint[2]) / 1000;
    const before = this.#positions.get(server);
    if (position < before) this.#faults.push(`${server.name}: back from ${before} to ${position}`);
    this.#positions.set(server, position);
  }

  async #load(server, path) {
    const { status, body } = await download(server.http + path);
    if (status !== 200) return false;
    const hash = createHash('sha256').update(body).digest('hex');
    if ((this.contents.get(path) ?? hash) !== hash) this.#faults.push(`${path} has changed`);
    this.contents.set(path, hash);
    return true;
  }

  /** The number of the newest open segment that any server has listed. */
  get newest() {
    return Math.floor(Math.max(0, ...this.#positions.values()));
  }

  /** Waits until these servers list that many segments more than any does now. */
  async progress(servers, segments) {
    const goal = this.newest + segments;
    await until(`segment ${goal}`, () => servers.every((s) => this.#positions.get(s) >= goal));
    assert.deepEqual(this.#faults, []);
  }

  /** Loads everything again. Returns the paths that the server no longer has. */
  async missingAt(server) {
    const missing = [];
    for (const path of [...this.contents.keys()]) {
      if (!(await this.#load(server, path))) missing.push(path);
    }
    assert.deepEqual(this.#faults, []);
    return missing;
  }
}

/** A proxy that retries while its server is down, because FFmpeg does not. Returns its URL. */
export async function startRetryingProxy(t, server) {
  const proxy = createServer(async (request, response) => {
    while (!request.socket.destroyed) {
      const answer = await download(server.http + request.url).catch(() => undefined);
      if (answer?.status < 500) {
        response.writeHead(answer.status, { 'content-length': answer.body.length });
        response.end(answer.body);
        return;
      }
      await sleep(POLL_MS);
    }
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  t.after(() => {
    proxy.close();
    proxy.closeAllConnections();
  });
  return `http://127.0.0.1:${proxy.address().port}`;
}

/** FFmpeg, which decodes the video. `frames()` counts what it has decoded. */
export function startFfmpeg(t, url) {
  const output = '-an -vsync passthrough -flush_packets 1 -f framecrc -'.split(' ');
  const child = new Child('ffmpeg', ['-v', 'warning', '-i', url, ...output]);
  t.after(() => child.kill());
  return Object.assign(child, { frames: () => child.out.match(/^0,/gm)?.length ?? 0 });
}

function playInPage({ url, rate }) {
  const { Hls } = globalThis;
  const video = document.body.appendChild(document.createElement('video'));
  const hls = new Hls();
  const state = (globalThis.state = { segment: -1, hasEnded: false, errors: [] });
  Object.assign(video, { muted: true, autoplay: true, defaultPlaybackRate: rate });
  video.addEventListener('ended', () => (state.hasEnded = true));
  hls.on(Hls.Events.FRAG_CHANGED, (_, { frag }) => (state.segment = frag.sn));
  hls.on(Hls.Events.ERROR, (_, { details }) => state.errors.push(details));
  hls.attachMedia(video);
  hls.loadSource(url);
}

/** hls.js with its defaults. Returns a function that waits until its state passes a test. */
export async function startHlsJs(t, url, rate = 1) {
  const browser = await launch();
  t.after(() => browser.close());
  const page = await browser.newPage();
  await page.goto(new URL('/healthz', url).href);
  await page.evaluate(
    readFileSync(`${top}/clients/web/node_modules/hls.js/dist/hls.min.js`, 'utf8'),
  );
  await page.evaluate(playInPage, { url, rate });
  return (passes) =>
    until('hls.js', async () => {
      const state = await page.evaluate(() => globalThis.state);
      assert.ok(passes(state), JSON.stringify(state));
      return true;
    });
}

/** Both players reach the end of a recording, and FFmpeg decodes that many frames. */
export async function assertPlaysThrough(t, url, frames) {
  const ffmpeg = startFfmpeg(t, url);
  assert.equal((await ffmpeg.ended).code, 0, ffmpeg.err);
  assert.ok(Math.abs(ffmpeg.frames() - frames) <= 3, `${ffmpeg.frames()} of ${frames} frames`);
  const hlsJsReaches = await startHlsJs(t, url, 4);
  await hlsJsReaches(({ hasEnded }) => hasEnded);
}
