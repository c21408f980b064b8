// The cost of a claim of watch time.
import { nonce } from '../../tests/e2e/lib/chat.mjs';
import { range } from '../lib/run.mjs';
import { Chatters } from '../scale/load.mjs';
import { FAST_PER_S } from './chat.mjs';
import { growth, meter, othersOf, printCost, SECONDS } from './meter.mjs';

const LOAD_S = SECONDS + 2; // with the meter's warm-up

class Claimers extends Chatters {
  say(chat, room) {
    chat.say({ type: 'watch', room, nonce: nonce() });
    this.sent++;
  }
}

async function joinAll(chat, rooms) {
  const joined = new Set();
  const done = Promise.withResolvers();
  const take = (data) => {
    const event = JSON.parse(data);
    if (event.type === 'error') done.reject(new Error(`a join was refused: ${event.message}`));
    if (event.type === 'joined' && joined.add(event.room).size === rooms.length) done.resolve();
  };
  chat.socket.on('message', take);
  rooms.forEach((room) => chat.say({ type: 'join', room, history: 0 }));
  await done.promise;
  chat.socket.off('message', take);
}

/** `channels` are live. A user can claim only once in each, so the load needs many users. */
export async function measureClaims(cluster, channels) {
  const rooms = channels.map(({ name }) => name);
  const others = othersOf(cluster);
  const users = range(Math.ceil((FAST_PER_S * LOAD_S) / rooms.length));
  const places = users.map((i) => ({ node: others[i % others.length] }));
  const chatters = await Claimers.join(cluster, places, 'claim');
  for (const chat of chatters.chats) await joinAll(chat, rooms);
  const before = await meter(cluster);
  void chatters.write(FAST_PER_S, rooms);
  const claim = growth(before, await meter(cluster, { chatters }), FAST_PER_S);
  printCost('claim_busy', claim.homes, 'us');
  chatters.leave();
}
