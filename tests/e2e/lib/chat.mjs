// A minimal chat client (docs/reference/chat.md): sends what tests request, and records all messages.
import { randomBytes } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { WebSocket } from 'ws';
import { observeChat } from '../api/observed.mjs';
import { sleep } from './cluster.mjs';

export const nonce = () => randomBytes(8).toString('hex');
const EVENTS = new Set(['message', 'notice', 'ban', 'unban', 'slow', 'deleted']);

export class Chat {
  /** Resolves once connected, logged in (with a token) and joined (with a room). */
  static async open(url, { token, room, after, history, sample, ticket, tls } = {}) {
    const c = new Chat();
    c.received = [];
    c.waiters = [];
    c.socket = new WebSocket(url, 'weir.chat.v1', tls);
    c.closed = new Promise((done) =>
      c.socket.once('close', (code) => {
        c.code = code;
        c.wake();
        done(code);
      }),
    );
    c.socket.on('error', () => undefined); // 'close' follows
    c.socket.on('message', (data) => {
      observeChat(String(data));
      c.received.push({ ...JSON.parse(data), receivedAt: Date.now() });
      c.wake();
    });
    await c.wait((m) => m.type === 'welcome');
    if (token) {
      c.say({ type: 'auth', token });
      await c.answer((m) => m.type === 'authed');
    }
    if (room) {
      c.room = room;
      c.say({ type: 'join', room, after, history, sample, ticket });
      c.joined = await c.answer((m) => m.type === 'joined');
    }
    return c;
  }

  say(command) {
    this.socket.send(typeof command === 'string' ? command : JSON.stringify(command));
  }

  /** The first message, past or future, for which `match` returns true. */
  wait(match, limitMs = 60_000) {
    return new Promise((done, fail) => {
      const timer = setTimeout(
        () => fail(new Error('chat: the expected message did not arrive')),
        limitMs,
      );
      const look = () => {
        const found = this.received.find(match);
        if (found === undefined && this.code === undefined) return false;
        clearTimeout(timer);
        if (found === undefined) fail(new Error(`chat: closed with ${this.code}`));
        else done(found);
        return true;
      };
      if (!look()) this.waiters.push(look);
    });
  }

  /** The same, but rejects on an error message. */
  async answer(match, limitMs) {
    const m = await this.wait((x) => match(x) || x.type === 'error', limitMs);
    if (m.type === 'error') throw Object.assign(new Error(`chat: ${m.code}: ${m.message}`), m);
    return m;
  }

  wake() {
    this.waiters = this.waiters.filter((look) => !look());
  }

  /** Sends a message and waits for the ack or error with its nonce. */
  send(text, id = nonce(), limitMs = 60_000) {
    this.say({ type: 'send', room: this.room, text, nonce: id });
    return this.wait((m) => (m.type === 'ack' || m.type === 'error') && m.nonce === id, limitMs);
  }

  /** Any request about the room; resolves with its answer. It waits while it comes too soon, or the cluster is not ready. */
  async ask(type, members = {}) {
    const request = { type, room: this.room, nonce: nonce(), ...members };
    for (let tries = 0; ; tries++) {
      const seen = this.received.length;
      this.say(request);
      const answer = await this.wait(
        (m, i) => i >= seen && m.nonce === request.nonce && m.type !== 'message',
      );
      const isPassing =
        ['unavailable', 'unknown_outcome'].includes(answer.code) ||
        (answer.code === 'rate_limited' && answer.retry_ms < 2000);
      await sleep(isPassing ? (answer.retry_ms ?? 200) : 21); // 50 requests a second
      if (!isPassing || tries === 100) return answer;
    }
  }

  /** The same, and expects success. */
  async must(type, members) {
    const answer = await this.ask(type, members);
    if (answer.type === 'error') throw new Error(`${type}: ${answer.code}: ${answer.message}`);
    return answer;
  }

  /** The first message, past or future, that has these members. */
  sees(type, members = {}) {
    return this.wait(
      (m) =>
        m.type === type &&
        Object.entries(members).every(([name, value]) => isDeepStrictEqual(m[name], value)),
    );
  }

  /** The room's events in order of arrival. */
  events() {
    return this.received.filter((m) => EVENTS.has(m.type));
  }

  async close() {
    this.socket.close();
    await this.closed;
  }
}
