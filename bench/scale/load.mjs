// Encoders, viewers and chatters. The caller chooses the node at which each one enters.
import { Chat, nonce } from '../../tests/e2e/lib/chat.mjs';
import { sleep, until } from '../../tests/e2e/lib/cluster.mjs';
import { sendFilm, stops, sum } from '../lib/run.mjs';
import { ChatViewer, expectNoFailures, HlsViewer, startViewers } from '../relay/viewers.mjs';

const SEGMENT_MS = 2000;
export const DELIVERED_MIN = 0.9; // of the load; the ends of a period cut some off

/** The same numbers in [0, 1) in every run. */
export function randomNumbers(seed = 1) {
  let state = seed;
  return () => {
    state = (state * 48271) % 2147483647;
    return state / 2147483647;
  };
}

/** Resolves when every stream can be watched. */
export async function startStreams(channels, film, nodeFor, pace = 1) {
  for (const channel of channels) {
    channel.entry = nodeFor(channel);
    sendFilm(film, `${channel.entry.rtmp}/${channel.key}`, pace);
    await sleep(SEGMENT_MS / channels.length); // real streams do not finish their parts together
  }
  for (const { name, entry } of channels) {
    const playlist = async () => (await entry.get(`/hls/${name}/source.m3u8`)).text();
    await until(`the stream ${name}`, async () => (await playlist()).includes('#EXT-X-PART:'));
  }
}

function seat(Kind, seats) {
  const viewerOf = ({ channel, node, rendition = 'source' }) =>
    Object.assign(new Kind([node]), { channel: channel.name, rendition });
  return startViewers(seats.map(viewerOf));
}

/** A seat is a `channel` and a `node`. It may name a `rendition`. */
export const startWatching = (seats) => seat(HlsViewer, seats);
export const startReading = (seats) => seat(ChatViewer, seats);

/** Logged-in users, who write at random times. */
export class Chatters {
  sent = 0;
  acknowledged = 0;

  static async join(cluster, seats, prefix = 'user') {
    const chatters = new this();
    const join = async ({ channel, node }, i) => {
      const { token } = await cluster.user(`${prefix}${i}`);
      const open = () => Chat.open(node.ws, { token, room: channel?.name, history: 0 });
      const chat = await until('a chatter', open);
      chat.socket.on('message', () => chatters.take(chat.received.pop()));
      return chat;
    };
    chatters.chats = await Promise.all(seats.map(join));
    stops.push(() => chatters.leave());
    return chatters;
  }

  take(event) {
    if (event.type === 'ack') this.acknowledged++;
    if (event.type === 'error') this.error = event;
  }

  /** They take turns. The pauses vary, but their mean is exact. They write in their own room, or in
   * all `rooms`: each room takes one message a second from a user. */
  async write(perSecond, rooms) {
    const random = randomNumbers();
    const began = performance.now();
    this.isWriting = true;
    for (let i = 0; this.isWriting; i++) {
      const wait = began + (1000 * (i + random())) / perSecond - performance.now();
      if (wait > 0) await sleep(wait);
      if (!this.isWriting) break;
      const chat = this.chats[i % this.chats.length];
      const turn = Math.floor(i / this.chats.length);
      const room = rooms?.[(turn + (i % this.chats.length)) % rooms.length] ?? chat.room;
      this.say(chat, room);
    }
  }

  /** One message for each entry of `rooms`. A user writes again when all others have. */
  async writeOnce(perSecond, rooms) {
    for (const [i, room] of rooms.entries()) {
      this.say(this.chats[i % this.chats.length], room);
      await sleep(1000 / perSecond);
    }
  }

  say(chat, room) {
    const id = nonce();
    chat.say({ type: 'send', room, text: `what a great play, ${id}`, nonce: id });
    this.sent++;
  }

  leave() {
    this.isWriting = false;
    this.chats.forEach((chat) => chat.socket.terminate());
  }
}

/** A cluster that drops work would look cheap. Resolves with the result of `measure`, and with the
 * bit rate that the viewers received. */
export async function whileServed({ viewers = [], readers = [], chatters, pace = 1 }, measure) {
  const count = () => ({
    at: performance.now(),
    parts: sum(viewers, (viewer) => viewer.played.length),
    bytes: sum(viewers, (viewer) => viewer.bytes),
    read: sum(readers, (reader) => reader.arrivals.size),
    sent: chatters?.sent ?? 0,
    acknowledged: chatters?.acknowledged ?? 0,
  });
  const before = count();
  const result = await measure();
  const after = count();
  const grown = (what) => after[what] - before[what];
  const expect = (what, wanted) => {
    if (grown(what) < DELIVERED_MIN * wanted) {
      throw new Error(`the load was not carried: ${what} ${grown(what)} of ${Math.round(wanted)}`);
    }
  };
  expectNoFailures([...viewers, ...readers]);
  if (chatters?.error) throw new Error(`a message was refused: ${chatters.error.message}`);
  expect('parts', viewers.length * ((pace * grown('at')) / 500 - 1));
  expect('acknowledged', grown('sent'));
  if (readers.length > 0 && chatters) {
    const rooms = new Set(chatters.chats.map((chat) => chat.room)).size;
    expect('read', (readers.length * grown('sent')) / rooms);
  }
  return { result, kbit: (8 * grown('bytes')) / grown('at') / viewers.length };
}
