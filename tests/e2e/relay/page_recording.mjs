// Records what a page requests while its clock runs much faster than the real one.
import { until } from '../lib/cluster.mjs';

/** They show periods of up to 30 s, five minutes and an hour. A period is rounded up to a step. */
const PHASES = [
  { stepS: 3, steps: 36 },
  { stepS: 60, steps: 16 },
  { stepS: 1200, steps: 10 },
];
/** A request is periodic if it is made so often in one phase. */
const REPEATS_MIN = 3;
/** The clock can only pause at a time that has not passed. */
const PAUSE_AHEAD_MS = 2000;
/** Parameters that differ between pages, or between the repetitions of one request. */
const VARYING = ['viewer', 't'];

const isVideo = ({ pathname }) => /^\/hls\/.*\.(m3u8|m4s|mp4|ws)$/.test(pathname);

/** In the page. No stream keeps up with that clock, and a starving player would change its server.
 * So the player gets no decoder. It still reports, and seems to play. */
function withoutDecoder() {
  delete globalThis.MediaSource;
  delete globalThis.ManagedMediaSource;
  const media = globalThis.HTMLMediaElement.prototype;
  media.canPlayType = () => '';
  Object.defineProperty(media, 'paused', { get: () => false });
}

/** In the page. `answered` resolves when it has handled the answers to all its requests, and the
 * chat has joined its room. Otherwise the fast clock would end a slow connection. */
function trackAnswers() {
  const open = new Set();
  const track = (promise) => {
    const end = promise.catch(() => undefined).then(() => open.delete(end));
    open.add(end);
  };
  const { fetch, WebSocket } = globalThis;
  globalThis.fetch = (...request) => {
    const answer = fetch(...request);
    track(answer.then((response) => response.clone().arrayBuffer()));
    return answer;
  };
  const trackMessage = (socket, isAnswer) => {
    const awaitAnswer = (done) => {
      socket.addEventListener('message', ({ data }) => isAnswer(JSON.parse(data)) && done());
      socket.addEventListener('close', done);
    };
    track(new Promise(awaitAnswer));
  };
  globalThis.WebSocket = class extends WebSocket {
    constructor(...args) {
      super(...args);
      trackMessage(this, ({ type }) => type === 'joined' || type === 'error');
    }

    send(text) {
      const { type, nonce } = JSON.parse(text);
      if (type === 'ping') trackMessage(this, (m) => m.type === 'pong');
      else if (nonce !== undefined) trackMessage(this, (m) => m.nonce === nonce);
      super.send(text);
    }
  };
  const nextTask = (done) => {
    const { port1, port2 } = new MessageChannel();
    port1.onmessage = done;
    port2.postMessage('');
  };
  globalThis.answered = async () => {
    do {
      await Promise.all(open);
      for (let i = 0; i < 3; i++) await new Promise(nextTask);
    } while (open.size > 0);
  };
}

/** In the page. A node refuses a claim of points until five real minutes have passed since the last
 * one. The rest of that time would make the page's period depend on the speed of the test. */
function withWholeWaitForPoints() {
  const claims = new Set();
  const { send } = globalThis.WebSocket.prototype;
  globalThis.WebSocket.prototype.send = function sendAndNote(text) {
    const { type, nonce } = JSON.parse(text);
    if (type === 'watch') claims.add(nonce);
    send.call(this, text);
  };
  const { parse } = JSON;
  JSON.parse = (...args) => {
    const value = parse(...args);
    if (value?.retry_ms > 0 && claims.has(value.nonce)) value.retry_ms = 300_000;
    return value;
  };
}

export class PageRecording {
  /** In the page's time. */
  seconds = 0;
  requests = [];

  /** Call it before the page is loaded. `serverOf` names the server of a URL. */
  static async start(page, channel, serverOf) {
    const recording = Object.assign(new PageRecording(), { page, channel, serverOf });
    page.on('request', (request) => recording.noteRequest(request));
    page.on('websocket', (socket) => recording.noteSocket(socket));
    await page.clock.install();
    await page.addInitScript(withoutDecoder);
    await page.addInitScript(trackAnswers);
    await page.addInitScript(withWholeWaitForPoints);
    return recording;
  }

  note(what, url) {
    this.requests.push({ what, to: this.serverOf(url), at: this.seconds });
  }

  noteRequest(request) {
    const url = new URL(request.url());
    if (!url.protocol.startsWith('http') || isVideo(url)) return;
    for (const name of VARYING) url.searchParams.delete(name);
    if (url.searchParams.has('ticket')) url.searchParams.set('ticket', 'TICKET');
    const path = (url.pathname + url.search).replaceAll(this.channel, 'NAME');
    this.note(`${request.method()} ${path.replace(/[0-9a-f]{16}/, 'ID')}`, url);
  }

  noteSocket(socket) {
    const url = new URL(socket.url());
    this.note(`WebSocket ${url.pathname}`, url);
    socket.on('framesent', ({ payload }) => this.note(`chat ${JSON.parse(payload).type}`, url));
  }

  /** From now on, only `step` moves the page's clock. So no request times out. */
  pause() {
    return until('the pause', async () => {
      await this.page.clock.pauseAt((await this.page.evaluate(() => Date.now())) + PAUSE_AHEAD_MS);
      return true;
    });
  }

  answered() {
    return this.page.evaluate(() => globalThis.answered());
  }

  /** Each timer that is due runs once. */
  async step(seconds) {
    await this.answered();
    this.seconds += seconds;
    await this.page.clock.fastForward(1000 * seconds);
  }

  /** The periodic requests: `what`, `to`, and the usual time between two as `everyS`. */
  async periodic() {
    const found = new Map();
    for (const { stepS, steps } of PHASES) {
      this.requests = [];
      for (let i = 0; i < steps; i++) await this.step(stepS);
      const times = new Map();
      for (const { what, to, at } of this.requests) {
        const key = JSON.stringify({ what, to });
        times.set(key, [...(times.get(key) ?? []), at]);
      }
      for (const [key, all] of times) {
        if (all.length < REPEATS_MIN || found.has(key)) continue;
        const gaps = all.slice(1).map((at, i) => at - all[i]);
        const everyS = gaps.sort((a, b) => a - b)[Math.floor(gaps.length / 2)];
        found.set(key, { ...JSON.parse(key), everyS });
      }
    }
    return [...found.values()];
  }
}
