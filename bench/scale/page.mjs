// An open page of a live channel, without a browser. It replays page_requests.mjs.
import { Chat, nonce } from '../../tests/e2e/lib/chat.mjs';
import { range } from '../lib/run.mjs';
import { connect } from '../relay/http.mjs';
import { requestsOfPage } from './page_requests.mjs';

/** The relay counts the page as a viewer. It would serve the parts from its cache. */
const PLAYLIST = { what: 'GET /hls/NAME/source.m3u8?viewer=VIEWER', to: 'relay', everyS: 5 };
const PROTECTED_PLAYLIST = { ...PLAYLIST, what: PLAYLIST.what.replace('NAME', '~TICKET/NAME') };
const REPORTERS_MAX = 1000; // as in clients/web/src/player/quality/reporter.ts
const GOLDEN_RATIO = 0.618033988749895; // its multiples are spread evenly
const AT_ONCE = 100;

export async function inGroups(items, each) {
  const results = [];
  for (let at = 0; at < items.length; at += AT_ONCE) {
    results.push(...(await Promise.all(items.slice(at, at + AT_ONCE).map(each))));
  }
  return results;
}

export function createUsers(cluster, n) {
  return inGroups(range(n), async (i) => {
    const name = `user${i}`;
    await cluster.create('/api/admin/users', { name });
    const logIn = { scopes: ['session'] };
    const { token } = await cluster.create(`/api/admin/users/${name}/tokens`, logIn);
    return { name, token };
  });
}

/** What the page of a live channel knows. */
export async function sceneOf(cluster, channel) {
  const { streams } = await cluster.admin('GET', `/api/streams?channel=${channel}`);
  return { channel, broadcast: streams[0].broadcast, viewers: streams[0].viewers };
}

export function expectNoFailedPages(pages) {
  const failure = pages.find((page) => page.failure)?.failure;
  if (failure) throw new Error(`a page has failed: ${failure}`);
}

export class OpenPage {
  requests = 0; // over HTTP
  requestsAtNodes = 0;
  sent = 0;
  answered = 0;
  timers = [];

  /** `scene` has the `channel`, its `broadcast` and the number of `viewers`. `user` is optional,
   * and has a `ticket` if the channel is protected. */
  constructor(scene, number, { relay, node, user, hasPlayer = false }) {
    Object.assign(this, { scene, relay, node, user, hasPlayer });
    this.address = `127.2.${Math.floor(number / 250)}.${1 + (number % 250)}`;
    this.viewer = user?.name ?? nonce();
    this.lot = (number * GOLDEN_RATIO) % 1;
  }

  async open() {
    const { token, ticket } = this.user ?? {};
    const options = { token, ticket, room: this.scene.channel, history: 0, sample: true };
    this.chat = await Chat.open(this.relay.ws, { ...options, tls: { localAddress: this.address } });
    this.chat.socket.on('message', () => this.take(this.chat.received.pop()));
    this.chat.socket.on('close', () => (this.failure ??= 'the chat was closed'));
    this.connection = connect(this.relay.http, this.address);
    if (!this.hasPlayer) this.repeat(ticket ? PROTECTED_PLAYLIST : PLAYLIST);
    for (const request of requestsOfPage(Boolean(token), Boolean(ticket))) this.repeat(request);
  }

  close() {
    this.timers.forEach(clearTimeout);
    this.chat?.socket.terminate();
    this.connection?.close();
  }

  /** Pages that open together are still spread over each period, as a real audience is. */
  repeat(request) {
    const periodMs = 1000 * request.everyS;
    const send = () => void this.send(request);
    const begin = () => {
      send();
      this.timers.push(setInterval(send, periodMs));
    };
    const phase = (this.lot * REPORTERS_MAX + request.what.length * GOLDEN_RATIO) % 1;
    this.timers.push(setTimeout(begin, periodMs - ((Date.now() + phase * periodMs) % periodMs)));
  }

  take({ type, code, message }) {
    if (['pong', 'ack', 'error'].includes(type)) this.answered++;
    if (type === 'error' && code !== 'rate_limited') this.failure ??= `chat: ${message}`;
  }

  /** undefined: this page is not in the sample. */
  playbackReport() {
    const weight = Math.floor(this.scene.viewers / REPORTERS_MAX) + 1;
    if (this.lot * weight >= 1) return undefined;
    const figures = { viewing_ms: 30_000, stalled_ms: 0, stalls: 0, errors: 0, weight };
    const qualities = { source: 30_000 };
    return JSON.stringify({ channel: this.scene.channel, mode: 'hls', ...figures, qualities });
  }

  async send({ what, to }) {
    const [method, pattern] = what.split(' ');
    const { channel, broadcast } = this.scene;
    const isReport = pattern === '/api/playback';
    const body = isReport ? this.playbackReport() : '';
    if (body === undefined) return;
    this.sent++;
    if (method === 'chat') {
      this.chat.say({
        type: pattern,
        ticket: this.user?.ticket,
        ...(pattern !== 'ping' && { room: channel, nonce: nonce() }),
      });
      return;
    }
    this.requests++;
    const values = { NAME: channel, ID: broadcast, VIEWER: this.viewer, TICKET: this.user?.ticket };
    const path = pattern.replace(/NAME|ID|VIEWER|TICKET/g, (word) => values[word]);
    const { status } = await (to === 'relay'
      ? this.connection.request(path, { method, body })
      : this.askNode(method, path));
    this.answered++;
    if (status !== 200) this.failure ??= `${what}: status ${status}`;
  }

  /** The connection of the last request has long been closed. */
  async askNode(method, path) {
    this.requestsAtNodes++;
    const connection = connect(this.node.http, this.address);
    const headers = this.user && { authorization: `Bearer ${this.user.token}` };
    const answer = await connection.request(path, { method, headers });
    connection.close();
    return answer;
  }
}
