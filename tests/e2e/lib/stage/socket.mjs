// A page on the WebSocket of a stage, without WebRTC (docs/internals/stage.md).
import { once } from 'node:events';
import WebSocket from 'ws';
import { until } from '../cluster.mjs';

const POLL_MS = 10;
const LIMIT_MS = 30_000;

export const asHost = (token) => ({ as: 'host', token });
export const asSpeaker = ({ key }) => ({ as: 'speaker', key });
export const asSource = ({ key, seat }) => ({ as: 'source', key, seat });

export class StagePage {
  received = [];
  /** The newest message of the type `stage`. */
  state = undefined;
  /** The code of the node's error. */
  error = undefined;
  closeCode = undefined;

  /** Opens the socket at an origin such as `node.http`. `options` are those of `ws`. */
  static async connect(origin, channel, options = {}) {
    const page = new StagePage();
    const url = `${origin.replace('http', 'ws')}/api/stage?channel=${channel}`;
    page.socket = new WebSocket(url, 'weir.stage.v1', { rejectUnauthorized: false, ...options });
    page.socket.on('message', (text) => page.receive(JSON.parse(text)));
    page.socket.on('close', (code) => (page.closeCode = code));
    page.socket.on('error', () => undefined); // 'close' follows
    await once(page.socket, 'open');
    return page;
  }

  /** Also says hello, and waits for a state or a refusal. */
  static async greet(origin, channel, role, options) {
    const page = await StagePage.connect(origin, channel, options);
    page.send({ type: 'hello', ...role });
    await page.wait('a reply to the hello', () => page.state ?? page.closeCode);
    return page;
  }

  /** The same, but like a real page it tries again after a failure that is not final. */
  static join(origin, channel, role, options) {
    return until('a reply that is final', async () => {
      const page = await StagePage.greet(origin, channel, role, options);
      return (page.state || (page.error && page.error !== 'unavailable')) && page;
    });
  }

  receive(message) {
    this.received.push(message);
    if (message.type === 'stage') this.state = message;
    if (message.type === 'error') this.error = message.error;
  }

  send(message) {
    this.socket.send(JSON.stringify(message));
  }

  wait(what, isMet) {
    return until(what, isMet, LIMIT_MS, POLL_MS);
  }

  /** Waits until its pairs are exactly those with these ids of peers, and returns them. */
  pairedWith(...peers) {
    const sorted = (ids) => String([...ids].sort());
    return this.wait(`pairs with [${peers}]`, () => {
      const { pairs } = this.state;
      return sorted(pairs.map(({ peer }) => peer)) === sorted(peers) && pairs;
    });
  }

  pairWith(peer) {
    return this.state.pairs.find((pair) => pair.peer === peer);
  }

  person(id) {
    return this.state.people.find((person) => person.id === id);
  }

  /** `login` has the ICE credentials of the browser. */
  describe(pair, sdp, login = { ufrag: 'page', password: 'p'.repeat(22) }) {
    this.send({ type: 'description', pair: pair.id, sdp, ...login });
  }

  descriptions() {
    return this.received.filter(({ type }) => type === 'description');
  }

  /** Afterwards, the node has handled all that this page has sent. */
  async ping() {
    const from = this.received.length;
    this.send({ type: 'ping' });
    await this.wait('a pong', () => this.received.slice(from).some(({ type }) => type === 'pong'));
  }

  /** Waits for the close, and returns the error. */
  async ended() {
    await this.wait('the close', () => this.closeCode);
    return this.error;
  }

  close() {
    this.socket.terminate();
  }
}
