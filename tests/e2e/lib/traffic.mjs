// Viewers, chat users and payers who go on while nodes restart. They use the site's one address,
// and repeat a request as its protocol allows: with the same nonce or key.
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { Chat, nonce } from './chat.mjs';
import { sleep, until } from './cluster.mjs';

const PASSING_CHAT_ERRORS = ['unavailable', 'unknown_outcome', 'busy', 'rate_limited'];

/** Runs `step()` again and again. It adds what was acknowledged to `done`. */
class Activity {
  done = [];
  #stopping = false;
  #running;
  #failure;

  start(pauseMs) {
    const loop = async () => {
      while (!this.#stopping) {
        await this.step();
        await sleep(pauseMs);
      }
    };
    this.#running = loop().catch((error) => (this.#failure = error));
    return this;
  }

  /** Waits for `n` more results. */
  async advances(n) {
    const target = this.done.length + n;
    const what = `progress of the ${this.constructor.name}`;
    await until(what, () => this.#failure ?? this.done.length >= target);
    assert.ifError(this.#failure);
  }

  /** The current step is completed, so nothing has an unknown outcome. */
  async stop() {
    this.#stopping = true;
    await this.#running;
    assert.ifError(this.#failure);
  }
}

/** The body of a URL. Like a player, it asks until a node has it: one may be down or behind. */
export function download(url) {
  return until(String(url), async () => {
    const answer = await fetch(url, { signal: AbortSignal.timeout(20_000) });
    const body = Buffer.from(await answer.arrayBuffer());
    assert.equal(answer.status, 200, String(body));
    return body;
  });
}

export const sha256 = (bytes) => createHash('sha256').update(bytes).digest('hex');

/** The segments that a media playlist has video for: { path, seconds }. */
export async function segmentsOf(url) {
  const text = String(await download(url));
  return [...text.matchAll(/(#EXT-X-GAP\n)?#EXTINF:([\d.]+).*\n(.+)/g)]
    .filter(([, gap]) => !gap)
    .map(([, , seconds, uri]) => ({ path: new URL(uri, url).pathname, seconds: Number(seconds) }));
}

/** Loads each segment of a live playlist. `done`: { path, seconds, hash }. */
export class Viewer extends Activity {
  constructor(playlistUrl) {
    super();
    this.url = playlistUrl;
  }

  async step() {
    for (const { path, seconds } of await segmentsOf(this.url)) {
      if (!this.done.some((segment) => segment.path === path)) {
        const hash = sha256(await download(new URL(path, this.url)));
        this.done.push({ path, seconds, hash });
      }
    }
  }
}

/** Writes to a room, and resumes at its last event after a lost connection. `done`: the acks. */
export class Talker extends Activity {
  #connections = [];

  constructor(url, room, token) {
    super();
    Object.assign(this, { url, room, token });
  }

  /** The room's events, over all connections. */
  events() {
    return this.#connections.flatMap((chat) => chat.received.filter((event) => event.time));
  }

  async connection() {
    const last = this.#connections.at(-1);
    if (last !== undefined && last.code === undefined) {
      return last;
    }
    const after = this.events().at(-1)?.offset ?? -1;
    const chat = await Chat.open(this.url, { room: this.room, token: this.token, after });
    this.#connections.push(chat);
    return chat;
  }

  async step() {
    const id = nonce();
    const answer = await until('an answer of the chat', async () => {
      const reply = await (await this.connection()).ask('send', { text: id, nonce: id });
      return !PASSING_CHAT_ERRORS.includes(reply.code) && reply;
    });
    assert.equal(answer.type, 'ack', answer.message);
    this.done.push(answer);
  }

  close() {
    return Promise.all(this.#connections.map((chat) => chat.close()));
  }
}

/** Tips through Stripe, which reports each payment twice. `done`: { minor, text }. */
export class Tipper extends Activity {
  constructor(person, channel, stripe) {
    super();
    Object.assign(this, { person, channel, stripe });
  }

  async step() {
    const { person, stripe } = this;
    const tip = { minor: 500 + this.done.length, text: `tip ${this.done.length}` };
    const order = { ...tip, key: nonce() };
    const site = { https: person.cluster.site };
    const path = `/api/channels/${this.channel}/tip`;
    const answer = await until('a checkout', async () => {
      const reply = await person.askOf(site, 'POST', path, order);
      return reply.status < 500 && reply;
    });
    assert.ok(answer.location, answer.message);
    const paid = await fetch(answer.location, { method: 'POST', redirect: 'manual' });
    assert.equal(paid.status, 303);
    await stripe.deliver(person.cluster.nodes, 2);
    this.done.push(tip);
  }
}
