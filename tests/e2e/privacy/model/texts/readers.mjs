// One reader's search for markers at a node, with the proofs that this reader has.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { Agent, get } from 'node:http';
import { until } from '../../../lib/cluster.mjs';

const agent = new Agent({ keepAlive: true });
const AT_ONCE = 4;
/** These allow too few requests for each step, so only the first ones are answered. */
const RATIONED = /^\/api\/me\/(export|payments)/;

/** Calendars and mails break long lines. */
export const markersIn = (text) => text.replace(/\r\n |=\r\n/g, '').match(/zq[a-p]{10}/g) ?? [];

/** A count or a cursor tells as much as a result. */
function hasResults(text) {
  const answer = JSON.parse(text);
  const hasItems = Object.values(answer).some((list) => list?.at?.(0)?.constructor === Object);
  return hasItems || answer.total > 0 || Boolean(answer.next);
}

async function inParallel(items, work) {
  const left = items.values();
  const worker = async () => {
    for (const item of left) await work(item);
  };
  await Promise.all(Array.from({ length: AT_ONCE }, worker));
}

export class Reader {
  /** All personal calendars that it was ever given. */
  feeds = new Set();
  requests = 0;

  /** `rights` are those of the routes that it tries. It may get a `token` and a `ticket`. */
  constructor(name, rights) {
    Object.assign(this, { name, rights });
  }

  withTicket(url) {
    if (!this.ticket) return url;
    if (url.startsWith('/hls/')) return url.replace('/hls/', `/hls/~${this.ticket}/`);
    return `${url}${url.includes('?') ? '&' : '?'}ticket=${this.ticket}`;
  }

  get(node, url) {
    const headers = this.token ? { authorization: `Bearer ${this.token}` } : {};
    this.requests++;
    return until(`${url} for ${this.name}`, async () => {
      const sent = get(node.inner + this.withTicket(url), { agent, headers });
      const [response] = await once(sent, 'response');
      const [status, text] = [response.statusCode, String(Buffer.concat(await response.toArray()))];
      assert.ok(status !== 503 && (status !== 429 || RATIONED.test(url)), text);
      return { status, text };
    });
  }

  /** Maps each marker that it finds to a URL. It also searches for parts of `hidden` markers. */
  async find(node, routes, scene, hidden) {
    const found = new Map();
    const isUser = Boolean(this.token);
    const read = async (url) => {
      const { status, text } = await this.get(node, url);
      for (const marker of markersIn(text)) found.set(marker, url);
      const feed = status === 200 && url.endsWith('/calendar') && JSON.parse(text).url;
      if (feed) this.feeds.add(feed.replace(/^\w+:\/\/[^/]+/, ''));
    };
    await inParallel(routes.urls(scene, this.rights, isUser), read);
    await inParallel([...this.feeds], read);
    await inParallel(hidden, async (marker) => {
      const [words, alsoPassages] = [marker.slice(0, -3), scene.mayBeInVideo(marker)];
      for (const url of routes.searches(scene, this.rights, isUser, words, alsoPassages)) {
        const { status, text } = await this.get(node, url);
        if (status === 200 && hasResults(text)) found.set(marker, url);
        for (const shown of markersIn(text)) found.set(shown, url);
      }
    });
    return found;
  }

  /** Searches the channel for each marker. Returns the markers with their responses. */
  async searchPassages(node, channel, markers) {
    const path = `/api/channels/${channel}/broadcasts?passages=1${this.token ? '&personal=1' : ''}`;
    const results = [];
    await inParallel(markers, async (marker) => {
      const url = `${path}&q=${marker.slice(0, -3)}`;
      results.push({ marker, ...(await this.get(node, url)) });
    });
    return results;
  }
}
