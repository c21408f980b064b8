// The time from a request to a node until all relays of a chain of three act on it.
import { Chat } from '../../tests/e2e/lib/chat.mjs';
import { until } from '../../tests/e2e/lib/cluster.mjs';
import { instantUrl, watchInstant } from '../../tests/e2e/lib/instant.mjs';
import { print, range } from '../lib/run.mjs';
import { broadcast, SMALL, startRelays } from './site.mjs';
import { CHANNEL } from './viewers.mjs';

const POLL_MS = 5;
const LIMIT_MS = 15_000;
const FOLDER = `/hls/${CHANNEL}/`;

async function statusOf(relay, path) {
  const answer = await relay.fetch(path);
  await answer.arrayBuffer();
  return answer.status;
}

function refuses(relay, path) {
  const isRefused = async () => (await statusOf(relay, path)) !== 200;
  return until(`${relay.name} refuses ${path}`, isRefused, LIMIT_MS, POLL_MS);
}

/** The path of the newest segment, once all relays have it in their caches. */
function cachedSegment(relays) {
  return until('a segment', async () => {
    const playlist = await (await relays[0].get(`${FOLDER}source.m3u8`)).text();
    const path = FOLDER + playlist.match(/^\S+seg-\d+\.m4s$/gm).at(-1);
    const statuses = await Promise.all(relays.map((relay) => statusOf(relay, path)));
    return statuses.every((status) => status === 200) && path;
  });
}

async function watchers(relays) {
  const all = relays.map((relay) => watchInstant(instantUrl(relay, CHANNEL, 'source')));
  await until('pictures', () => all.every((viewer) => viewer.chunks.length > 0));
  return all;
}

async function chatters(cluster, relays, name) {
  const { token } = await cluster.user(name);
  return Promise.all(relays.map((relay) => Chat.open(relay.ws, { token, room: CHANNEL })));
}

/** `effects` are promises that resolve when the relays have acted. */
async function timed(request, effects) {
  const since = performance.now();
  const applied = Promise.all(effects).then(() => performance.now() - since);
  return (await Promise.all([applied, request()]))[0];
}

const actions = {
  async ban({ cluster, relays, owner }, round) {
    const chats = await chatters(cluster, relays, `banned${round}`);
    const moderator = await Chat.open(cluster.nodes[0].ws, { token: owner.token, room: CHANNEL });
    const took = await timed(
      () => moderator.must('ban', { user: `banned${round}` }),
      chats.map((chat) => chat.sees('ban')),
    );
    for (const chat of chats) {
      if ((await chat.send('hello')).code !== 'banned') throw new Error('a banned user can write');
    }
    return took;
  },
  async user_revocation({ cluster, relays }, round) {
    const chats = await chatters(cluster, relays, `revoked${round}`);
    const path = `/api/admin/users/revoked${round}/tokens`;
    const { tokens } = await cluster.admin('GET', path);
    return timed(
      () => cluster.admin('DELETE', `${path}/${tokens[0].id}`),
      chats.map((chat) => chat.sees('error', { code: 'bad_token' })),
    );
  },
  async cut({ cluster, relays }) {
    const segment = await cachedSegment(relays);
    return timed(
      () => cluster.admin('POST', `/api/admin/channels/${CHANNEL}/cut`, { seconds: 5 }),
      relays.map((relay) => refuses(relay, segment)),
    );
  },
};

/** These can't be repeated. */
const lastActions = {
  async suspension({ cluster, relays }) {
    const viewers = await watchers(relays);
    const segment = await cachedSegment(relays);
    return timed(
      () => cluster.admin('PUT', `/api/admin/channels/${CHANNEL}/suspension`, {}),
      [...relays.map((relay) => refuses(relay, segment)), ...viewers.map((v) => v.closed)],
    );
  },
  async relay_revocation({ cluster, relays: [relay] }) {
    await cluster.channel('other');
    const chat = await Chat.open(relay.ws, { room: 'other' });
    await relay.get('/api/streams');
    return timed(
      () => cluster.admin('DELETE', `/api/admin/relays/${relay.name}`),
      [refuses(relay, '/api/streams'), chat.closed],
    );
  },
};

export async function apply(cluster, { rounds }) {
  const [relays, { owner }] = await Promise.all([
    startRelays(cluster, 3),
    broadcast(cluster, SMALL),
  ]);
  const site = { cluster, relays, owner };
  for (const [name, action] of Object.entries(actions)) {
    const times = [];
    for (const round of range(rounds)) times.push(await action(site, round));
    print(`relay.apply.${name}`, Math.max(...times), 'ms');
  }
  for (const [name, action] of Object.entries(lastActions)) {
    print(`relay.apply.${name}`, await action(site), 'ms');
  }
}
