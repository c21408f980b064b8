// Three nodes in memory, which speak enough of the chat protocol, and fail when a test says so.
import { createHash } from 'node:crypto';
import { simulatedTime } from '../../web/test/time.mjs';
import { load } from './load.mjs';

// Pauses and the choice of servers are random. Each run of a test gets the same numbers.
let draws = 0;
Math.random = () => createHash('sha256').update(String(draws++)).digest().readUInt32BE() / 2 ** 32;

export const { Site, WeirError } = await load('index.ts');
export const TOKEN = 'wt_bot';

const NODES = ['n1', 'n2', 'n3'];
const nodeOf = (url) => new URL(url).hostname;

class Socket {
  readyState = 0;
  /** The last offset that was delivered, by room. */
  rooms = new Map();

  constructor(cluster, url) {
    this.cluster = cluster;
    this.node = nodeOf(url);
    cluster.sockets.push(this);
    queueMicrotask(() => {
      if (this.state === 'dead') return this.break();
      if (this.state === 'frozen') return;
      this.readyState = 1;
      this.onopen();
      this.answer({ type: 'welcome', node: this.node });
    });
  }

  get state() {
    return this.cluster.states[this.node];
  }

  send(text) {
    const request = { ...JSON.parse(text), at: Date.now() };
    this.cluster.requests.push(request);
    queueMicrotask(() => this.state !== 'frozen' && this.cluster.serve(this, request));
  }

  close() {
    this.readyState = 3;
  }

  break() {
    this.close();
    this.onclose({ code: 1006 });
  }

  answer(message) {
    if (this.readyState === 1 && this.state !== 'frozen')
      this.onmessage({ data: JSON.stringify(message) });
  }

  deliver() {
    if (this.state !== 'up') return;
    for (const [room, after] of this.rooms) {
      for (const event of this.cluster.events.filter((e) => e.room === room && e.offset > after)) {
        this.rooms.set(room, event.offset);
        this.answer(event);
      }
    }
  }
}

class Cluster {
  /** `up`, `dead`, `frozen` or `stalled`. */
  states = Object.fromEntries(NODES.map((node) => [node, 'up']));
  sockets = [];
  requests = [];
  events = [];
  keptFrom = 0;
  hasKeys = true;
  /** Sees each request first. An object is the error for it, and `drop` leaves it unanswered. */
  intercept = () => undefined;

  fetch = async (url) => {
    const state = this.states[nodeOf(url)];
    if (state === 'dead' || state === 'frozen') throw new TypeError('fetch failed');
    const nodes = NODES.map((http) => ({ http }));
    const isUnready = state === 'stalled' && url.includes('/readyz');
    const body = { nodes, idempotency_keys: this.hasKeys };
    return { ok: true, status: isUnready ? 503 : 200, json: async () => body, text: () => '' };
  };

  open = () => this.sockets.filter((socket) => socket.readyState === 1);
  sent = (type) => this.requests.filter((request) => request.type === type);
  texts = () => this.events.map(({ type, text }) => text ?? type);

  set(node, state) {
    this.states[node] = state;
    for (const socket of this.open().filter((s) => s.node === node)) {
      if (state === 'dead') socket.break();
      for (const room of socket.rooms.keys())
        socket.answer({ type: 'delivery', room, stalled: state === 'stalled' });
    }
  }

  append(event) {
    this.events.push({ room: 'river', type: 'message', ...event, offset: this.events.length });
    this.open().forEach((socket) => socket.deliver());
    return this.events.at(-1);
  }

  serve(socket, request) {
    const { type, room, nonce } = request;
    const refuse = (why) => socket.answer({ type: 'error', message: why.code, nonce, ...why });
    const verdict = this.intercept(request, socket);
    if (verdict === 'drop') return;
    if (verdict) refuse(verdict);
    else if (type === 'ping') socket.answer({ type: 'pong' });
    else if (type === 'auth' && request.token !== TOKEN) refuse({ code: 'bad_token' });
    else if (type === 'auth') socket.answer({ type: 'authed', user: 'bot' });
    else if (room === 'nowhere') refuse({ code: 'room_not_found' });
    else if (type === 'join') this.join(socket, request);
    else if (type === 'leave') socket.rooms.delete(room);
    else if (type === 'state') socket.answer({ type, room, nonce, pace: this.pace });
    else if (socket.state === 'up') socket.answer(this.change(request));
  }

  join(socket, { room, after }) {
    const offset = Math.max(after ?? this.events.length - 1, this.keptFrom - 1);
    const stalled = socket.state === 'stalled';
    socket.rooms.set(room, offset);
    socket.answer({ type: 'joined', room, offset, resumed: offset === after, stalled });
    socket.deliver();
  }

  change({ type, room, nonce, text }) {
    const event = { type: type === 'send' ? 'message' : type, room, nonce, text, user: 'bot' };
    const { offset } = this.events.find((e) => e.nonce === nonce) ?? this.append(event);
    return { type: 'ack', room, nonce, offset };
  }
}

/** A cluster, a site at its first node, and `pass`, which lets simulated time go by. */
export function world(t, options = {}) {
  const cluster = new Cluster();
  const pass = simulatedTime(t);
  const site = new Site({
    url: 'http://n1',
    token: TOKEN,
    fetch: cluster.fetch,
    WebSocket: Socket.bind(undefined, cluster),
    ...options,
  });
  return { cluster, pass, site };
}

/** The same with a room that is joined. `seen` has the texts of its messages. */
export async function inRoom(t, options) {
  const w = world(t, options);
  w.seen = [];
  w.room = w.site.room('river').on('message', ({ text }) => w.seen.push(text));
  await w.room.ready;
  return w;
}
