// Nodes and relays of 0.4 know neither leases for admissions nor `shared=ticket`.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Chat } from '../lib/chat.mjs';
import { Cluster, until, weir } from '../lib/cluster.mjs';
import { statusOf, studio } from '../lib/recording.mjs';
import { Relay } from '../lib/relay.mjs';
import { format4Program } from '../lib/released.mjs';

const CONFIG = [
  'media.ladder = none',
  'media.grace_ms = 3000',
  'relay.steering = no',
  'limits.request_ms_per_address = 0',
].join('\n');

/** Each relay fetches from the one before it. */
async function startChain(cluster, programs) {
  const relays = [];
  for (const [i, program] of programs.entries()) {
    const place = { region: `level${i}`, upstreamRegion: i > 0 ? `level${i - 1}` : undefined };
    const relay = await Relay.create(cluster, { ...place, trusted: true });
    relay.program = program;
    relay.start();
    await relay.ready();
    relays.push(relay);
  }
  return relays;
}

async function checkChainBelow(t, program) {
  const prepare = (node) => Object.assign(node, { program });
  const options = { prepare, plain: 'it has one node', direct: true };
  const cluster = await Cluster.start(CONFIG, undefined, 1, options);
  t.after(() => cluster.stop());
  const club = await studio(cluster, 'club');
  const { playlist } = await club.record(4, { burst: 4 });
  await club.must('PUT', '/audience', { audience: 'users' });
  const { ticket } = await club.must('POST', '/addresses', {});
  const relays = await startChain(cluster, [weir, format4Program(), weir]);
  const requestsWith = (text) => {
    const paths = [
      playlist.replace('/hls/', `/hls/~${text}/`),
      `/api/channels/club/access?broadcast=live&ticket=${text}&shared=ticket`,
      `/api/streams?channel=club&ticket=${text}&shared=ticket`,
    ];
    return relays.flatMap((relay) => paths.map((path) => [relay, path]));
  };
  const gets = ([relay, path], status) =>
    until(`${status} for ${path}`, async () => (await statusOf(relay, path)) === status);

  for (const request of requestsWith(ticket)) await gets(request, 200);
  for (const request of requestsWith('invented')) assert.equal(await statusOf(...request), 403);
  const join = (relay) => until('the room', () => Chat.open(relay.ws, { room: 'club', ticket }));
  const chats = await Promise.all(relays.map(join));

  await club.must('DELETE', '/addresses');
  for (const request of requestsWith(ticket)) await gets(request, 403);
  const hasEnded = (chat) => chat.code ?? chat.received.some((m) => m.code === 'room_not_found');
  await until('the end of the chats', () => chats.every(hasEnded));
}

test('mixed relays admit and revoke at a new node', (t) => checkChainBelow(t, weir));
test('they do so at a node of 0.4', (t) => checkChainBelow(t, format4Program()));
