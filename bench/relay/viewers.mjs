// Viewers of the benchmark. They load everything that a player loads, and decode nothing.
import { gunzipSync } from 'node:zlib';
import { Chat } from '../../tests/e2e/lib/chat.mjs';
import { sleep, until } from '../../tests/e2e/lib/cluster.mjs';
import { instantUrl, watchInstant } from '../../tests/e2e/lib/instant.mjs';
import { Playback } from '../lib/playback.mjs';
import { range, stops } from '../lib/run.mjs';
import { connect } from './http.mjs';

export const CHANNEL = 'r0'; // the room that bench/crowd/clients.c uses
export const PICTURES_PER_S = 30;
/** Seconds in the buffer. The page's instant mode has between the two values. */
export const MARGINS = { instant: 0.15, instantMax: 0.5, hls: 0.85, holdBack: 1.5 };
const PARTS_MAX = 1000; // of a segment
const RETRY_MS = 20;
const JOIN_AT_ONCE = 25;
const JOIN_EVERY_MS = 50;

/** Uses the first of its sites, and the next one whenever a connection fails. */
class Viewer {
  constructor(sites) {
    this.sites = sites;
    this.channel = CHANNEL;
    this.failures = 0;
    this.hasBegun = false;
    this.isOver = false;
  }

  site() {
    return this.sites[this.failures % this.sites.length];
  }

  async run() {
    while (!this.isOver) {
      try {
        await this.watch(this.site());
      } catch (e) {
        this.error = e;
      }
      this.close?.();
      if (!this.isOver) {
        this.failures++;
        await sleep(RETRY_MS);
      }
    }
  }

  stop() {
    this.isOver = true;
    this.close?.();
  }
}

const parsed = new Map(); // by entity tag, because all viewers get the same playlists

function parsePlaylist({ headers, body }) {
  if (!parsed.has(headers.etag)) {
    const text = String(headers['content-encoding'] === 'gzip' ? gunzipSync(body) : body);
    const parts = text.matchAll(/#EXT-X-PART:DURATION=([\d.]+),URI="(.*?part-(\d+)\.(\d+).m4s)"/g);
    const [, hint, msn, part] = /PRELOAD-HINT:TYPE=PART,URI="(.*?part-(\d+)\.(\d+).m4s)"/.exec(
      text,
    );
    parsed.set(headers.etag, {
      parts: [...parts].map((found) => ({
        seconds: Number(found[1]),
        uri: found[2],
        number: PARTS_MAX * found[3] + Number(found[4]),
      })),
      times: {
        partTarget: Number(/PART-TARGET=([\d.]+)/.exec(text)[1]),
        partHoldBack: Number(/PART-HOLD-BACK=([\d.]+)/.exec(text)[1]),
      },
      hint,
      query: `_HLS_msn=${msn}&_HLS_part=${part}&_HLS_skip=YES`,
    });
  }
  return parsed.get(headers.etag);
}

function expectOk(answer) {
  if (answer.status !== 200) throw new Error(`status ${answer.status}`);
  return answer;
}

/** The number of the newest part at a node. */
export async function newestPart(node) {
  const answer = await node.get(`/hls/${CHANNEL}/source.m3u8`);
  const headers = { etag: answer.headers.get('etag') };
  return parsePlaylist({ headers, body: await answer.text() }).parts.at(-1).number;
}

let addresses = 0;

/** As Safari does, it always has a blocking reload and a request for the hinted part open. */
export class HlsViewer extends Viewer {
  constructor(sites, margin = MARGINS.hls) {
    super(sites);
    this.playback = new Playback(margin);
    this.address = `127.1.${Math.floor(addresses / 250)}.${1 + (addresses++ % 250)}`;
    this.rendition = 'source';
    this.requests = 0;
    this.bytes = 0;
    this.played = []; // numbers of parts
  }

  async watch(site) {
    const connection = connect(site.http, this.address);
    const get = (uri) => {
      this.requests++;
      return connection.get(`/hls/${this.channel}/${uri}`);
    };
    const hinted = new Map();
    this.close = connection.close;
    let reload = get(`${this.rendition}.m3u8`);
    while (!this.isOver) {
      const playlist = parsePlaylist(expectOk(await reload));
      reload = get(`${this.rendition}.m3u8?${playlist.query}`);
      if (!hinted.has(playlist.hint)) hinted.set(playlist.hint, get(playlist.hint));
      const newest = this.newest ?? playlist.parts.at(-1).number - 1;
      for (const { seconds, uri, number } of playlist.parts.filter((p) => p.number > newest)) {
        const early = await hinted.get(uri);
        const { size } = early?.status === 200 ? early : expectOk(await get(uri));
        hinted.delete(uri);
        this.bytes += size;
        this.played.push(number);
        this.newest = number;
        this.playback.got(seconds, playlist.times);
        this.hasBegun = true;
      }
    }
  }

  /** The number of its newest segment. */
  segment() {
    return Math.floor(this.newest / PARTS_MAX);
  }
}

/** `arrivals` has the time of each picture. */
export class InstantViewer extends Viewer {
  constructor(sites, margin = MARGINS.instant) {
    super(sites);
    this.playback = new Playback(margin);
    this.arrivals = new Map();
  }

  async watch(site) {
    const { socket, chunks, closed } = watchInstant(instantUrl(site, this.channel, 'source'));
    this.close = () => socket.terminate();
    socket.on('message', () => {
      const { time } = chunks.pop();
      if (time <= this.newest) return; // a new connection begins with a key frame
      this.newest = time;
      this.arrivals.set(time, performance.now());
      this.playback.got(1 / PICTURES_PER_S);
      this.hasBegun = true;
    });
    await closed;
  }
}

/** `arrivals` has the time of each message, by its offset. It resumes behind the newest one. */
export class ChatViewer extends Viewer {
  constructor(sites) {
    super(sites);
    this.arrivals = new Map();
    this.repeats = 0;
  }

  take(event) {
    if (event.type === 'joined') {
      this.joinedAt ??= event.offset;
      this.after ??= event.offset;
      this.hasBegun = true;
    } else if (event.type === 'message') {
      if (event.offset <= this.after) this.repeats++;
      this.after = event.offset;
      this.arrivals.set(event.offset, performance.now());
    } else if (event.type === 'error' || event.type === 'lagged') {
      this.close();
    }
  }

  async watch(site) {
    const chat = await Chat.open(site.ws);
    this.close = () => chat.socket.terminate();
    chat.socket.on('message', () => this.take(chat.received.pop()));
    const from = this.after === undefined ? { history: 0 } : { after: this.after };
    chat.say({ type: 'join', room: this.channel, ...from });
    if (!this.isOver) await chat.closed;
  }
}

/** Starts `each` viewers at every site, and resolves when all have begun. They move to the `spare`
 * sites when theirs fails. */
export function watch(Kind, sites, each, { margin, spare = [] } = {}) {
  const viewerAt = (i) => new Kind([sites[i % sites.length], ...spare], margin);
  return startViewers(range(each * sites.length).map(viewerAt));
}

/** Resolves when all have begun. */
export async function startViewers(viewers) {
  stops.push(() => viewers.forEach((viewer) => viewer.stop()));
  for (const [i, viewer] of viewers.entries()) {
    void viewer.run();
    if ((i + 1) % JOIN_AT_ONCE === 0) await sleep(JOIN_EVERY_MS);
  }
  await until('every viewer', () => {
    const waiting = viewers.find((viewer) => !viewer.hasBegun);
    if (waiting?.error) throw waiting.error;
    return waiting === undefined;
  });
  return viewers;
}

/** A figure counts only if the viewers stayed where they were put. */
export function expectNoFailures(viewers) {
  const failed = viewers.filter((viewer) => viewer.failures > 0);
  if (failed.length > 0) {
    throw new Error(`${failed.length} viewers lost their connection`, { cause: failed[0].error });
  }
}

/** The stalls of all since the last call, in ms. */
export function takeStalls(viewers) {
  return viewers.flatMap((viewer) => viewer.playback.takeStalls()).map((s) => 1000 * s);
}

/** For each picture or message that both got after `since`: how much later `viewer` got it. */
export function delays(reference, viewer, since) {
  return [...reference.arrivals]
    .filter(([key, time]) => time > since && viewer.arrivals.has(key))
    .map(([key, time]) => viewer.arrivals.get(key) - time);
}
