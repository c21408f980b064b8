// A Weir site as one program uses it: its API and its chat rooms, at whichever node answers.
import { attempt, isRepeatable } from './api/attempts.js';
import { encode, exchange, finite } from './api/exchange.js';
import { takesKey } from './api/keys.js';
import { itemsOf, type ItemOf, type ListsOf } from './api/pages.js';
import type { AnswerOf, BodyArgument, BodyOf, Change, ReadOf } from './api/requests.js';
import type { Room, RoomOptions } from './chat/room.js';
import { Rooms } from './chat/rooms.js';
import type { SocketClass } from './chat/socket.js';
import { CLOSED, WeirError } from './error.js';
import { ClosableNetwork, type Fetch } from './net/network.js';
import { Nodes } from './net/nodes.js';
import { newNonce } from './net/nonce.js';
import { Uploads, type UploadOptions } from './upload/uploads.js';

export interface SiteOptions {
  /** The address of the site or of one of its nodes, such as `https://live.example.org`. */
  url: string;
  /** Without a token, the client reads what is public. */
  token?: string;
  fetch?: Fetch;
  /** Node 18 and 20 have none. Pass the one of the package `ws`. */
  WebSocket?: SocketClass;
  /** Gets what a listener of a room throws. The default is `console.error`. */
  onListenerError?: (error: unknown) => void;
}

const NODES_VALID_MS = 30_000;
const PATIENCE = { tries: 12, unansweredTries: 8, waitMs: 60_000 };
const NO_WEBSOCKET =
  'this runtime has no WebSocket: run `npm install ws`, import WebSocket from "ws", ' +
  'and pass it as new Site({ url, token, WebSocket })';

function originOf(url: string): string {
  if (!/^https?:\/\/[^/]/i.test(url))
    throw new TypeError(`url must begin with http:// or https://, but it is ${url}`);
  return new URL(url).origin;
}

/** Anything else could turn the node's address into that of another host. */
function checkPath(path: string): void {
  if (!path.startsWith('/')) throw new TypeError(`a path must begin with /, but it is ${path}`);
}

export class Site {
  /** The origin at which the client has started. */
  readonly url: string;
  private readonly network: ClosableNetwork;
  private readonly nodes: Nodes;
  private readonly logIn: Record<string, string>;
  private rooms: Rooms | undefined;
  private uploads: Uploads | undefined;
  private learning: Promise<void> | undefined;
  private learntAt = -Infinity;
  private hasKeys = false;
  private closing: Promise<void> | undefined;

  constructor(private readonly options: SiteOptions) {
    const { url, token } = options;
    if (token !== undefined && !/^[!-~]+$/.test(token))
      throw new TypeError('token is empty, or has a blank or another character that no token has');
    this.url = originOf(url);
    this.logIn = token === undefined ? {} : { Authorization: `Bearer ${token}` };
    this.network = new ClosableNetwork(options.fetch ?? fetch);
    this.nodes = new Nodes(this.url, this.network, () => this.logIn);
    this.nodes.needsTrust = token !== undefined;
  }

  /** The origin of the node that is in use. */
  get node(): string {
    return this.nodes.origins.current;
  }

  /** A request to the API. It resolves with the JSON response, or is rejected with a WeirError. */
  ask<P extends string>(method: 'GET', path: P): Promise<ReadOf<P>>;
  ask<T>(method: 'GET', path: string): Promise<T>;
  ask<M extends Change, P extends string>(
    method: M,
    path: P,
    ...body: BodyArgument<BodyOf<M, P>>
  ): Promise<AnswerOf<M, P>>;
  ask(method: string, path: string, body?: unknown): Promise<unknown> {
    return this.request(method.toUpperCase(), path, body as object | undefined);
  }

  /** The items in the member `list` of all pages: `site.list('/api/streams', 'streams')`. */
  list<P extends string, List extends ListsOf<ReadOf<P>>>(
    path: P,
    list: List,
  ): AsyncGenerator<ItemOf<ReadOf<P>[List]>, void>;
  list<Item>(path: string, list: string): AsyncGenerator<Item, void>;
  list(path: string, list: string): AsyncGenerator<unknown, void> {
    return itemsOf((page) => this.ask<object>('GET', page), path, list);
  }

  /**
   * One request with the token to the node in use, for bodies that are not JSON. It is never
   * repeated. If the node fails, the next request goes to another one.
   */
  async fetch(path: string, init: RequestInit = {}): Promise<Response> {
    checkPath(path);
    await this.prepare();
    const { node } = this;
    const headers = new Headers(init.headers);
    for (const [name, value] of Object.entries(this.logIn)) headers.set(name, value);
    try {
      const response = await this.network.fetch(node + path, { ...init, headers });
      if (response.status >= 500) await this.nodes.origins.suspect(node);
      return response;
    } catch (error) {
      await this.nodes.origins.suspect(node);
      throw error;
    }
  }

  /**
   * Uploads a video or audio file as a draft of the channel. It resolves with the id when the site
   * has all bytes. The conversion follows. A `source` that the channel has is not sent again.
   */
  upload(channel: string, file: Blob, options: UploadOptions = {}): Promise<string> {
    if (this.closing) return Promise.reject(new WeirError(CLOSED));
    this.uploads ??= new Uploads({
      nodes: this.nodes,
      network: this.network,
      logIn: this.logIn,
      hasOwnFetch: this.options.fetch !== undefined,
      request: (method, path) => this.request(method, path),
    });
    return this.uploads.send(channel, file, options);
  }

  /** Joins the chat room of a channel. Listeners that are added at once miss no event. */
  room(name: string, options: RoomOptions = {}): Room {
    if (this.closing) throw new WeirError(CLOSED);
    if (typeof name !== 'string' || name === '') throw new TypeError('a room needs a name');
    const WebSocket = this.options.WebSocket ?? (globalThis.WebSocket as SocketClass | undefined);
    if (!WebSocket) throw new TypeError(NO_WEBSOCKET);
    this.rooms ??= new Rooms({
      nodes: this.nodes,
      network: this.network,
      token: this.options.token,
      WebSocket,
      learn: () => this.learn(),
      actsOnce: () => this.honoursKeys(), // both begin with the same upgrade
      report: this.options.onListenerError ?? console.error,
    });
    return this.rooms.open(name.toLowerCase(), options);
  }

  /** Closes all rooms, and then ends all requests. After that, nothing keeps a program alive. */
  close(): Promise<void> {
    this.uploads?.close();
    this.closing ??= Promise.resolve(this.rooms?.close()).then(() => this.network.close());
    return this.closing;
  }

  private async request(method: string, path: string, body?: object): Promise<unknown> {
    checkPath(path);
    const data = encode(body, finite);
    const headers = {
      ...this.logIn,
      ...(typeof data === 'string' && { 'Content-Type': 'application/json' }),
      ...(method !== 'GET' && { 'Idempotency-Key': newNonce() }),
    };
    await this.prepare();
    const isKeyed = method !== 'GET' && takesKey(path) && (await this.honoursKeys());
    const result = await attempt({
      method,
      isKeyed,
      origin: () => this.nodeFor(isKeyed || isRepeatable(method)),
      send: async (node) => {
        const answer = await exchange(this.network, node + path, { method, headers, body: data });
        if (!answer.ok && answer.status === 503) await this.nodes.leaveIfUnready();
        return answer;
      },
      failed: (node) => this.nodes.origins.failed(node),
      sleep: (ms) => this.network.sleep(ms),
      patience: PATIENCE,
    });
    if (result.ok) return result.value;
    if (this.network.isClosed) throw new WeirError(CLOSED);
    const message = `${method} ${path}: ${result.message || `no answer from ${this.url}`}`;
    throw new WeirError({ ...result, message });
  }

  /** It must be known before the first attempt. Once a site honours keys, it always does. */
  private async honoursKeys(): Promise<boolean> {
    if (this.hasKeys || this.options.token === undefined) return this.hasKeys;
    const site = await this.nodes
      .get(() => `${this.node}/api/site`)
      .then((response) => response.json() as Promise<{ idempotency_keys?: boolean }>)
      .catch(() => undefined);
    return (this.hasKeys ||= site?.idempotency_keys === true);
  }

  /** A request that cannot be repeated goes only to a node that has just answered. */
  private async nodeFor(mayRepeat: boolean): Promise<string> {
    const { node, nodes } = this;
    const isAtRisk = !mayRepeat && nodes.origins.count > 1;
    if (isAtRisk && !(await nodes.answers(node))) await nodes.origins.failed(node);
    return this.node;
  }

  /** Only the first list of nodes is waited for. */
  private async prepare(): Promise<void> {
    const learning = this.learn();
    if (this.learntAt === -Infinity) await learning;
  }

  private learn(): Promise<void> {
    if (Date.now() - this.learntAt < NODES_VALID_MS) return Promise.resolve();
    this.learning ??= this.nodes
      .learn()
      .then(
        () => {
          this.learntAt = Date.now();
          void this.nodes.leaveIfUnready();
        },
        () => undefined, // the next request or connection asks again
      )
      .finally(() => (this.learning = undefined));
    return this.learning;
  }
}
