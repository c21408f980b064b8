// What viewers get from a node without a quorum, if media.no_quorum_ms is 0.
import assert from 'node:assert/strict';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Chat } from '../lib/chat.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { watchInstant } from '../lib/instant.mjs';
import { samples, statusOf, stored, studio } from '../lib/recording.mjs';
import { Relay } from '../lib/relay.mjs';
import { publish } from '../lib/stream.mjs';

const PASSWORD = 'members of the club';
let cluster, node, others, club, ticket, open, closed, segment;

before(async () => {
  cluster = await Cluster.start(
    'media.ladder = none\nmedia.grace_ms = 3000\nrelay.steering = no\nmedia.no_quorum_ms = 0',
    undefined,
    3,
    { defaultDeadlines: 'it tests what ends without a quorum' },
  );
  club = await studio(cluster, 'club');
  [open, closed] = await Promise.all([(await studio(cluster, 'river')).record(4), club.record(4)]);
  [segment] = await samples(cluster.nodes[0], open);
  node = cluster.nodes.find(({ dir }) => stored(dir, [segment]).length > 0);
  others = cluster.nodes.filter((other) => other !== node);
  await club.must('PUT', '/audience', { audience: 'password', password: PASSWORD });
  ({ ticket } = await club.must('POST', '/ticket', { password: PASSWORD }));
});
after(() => cluster?.stop());

const answers = (server, path, status) =>
  until(`${status} for ${path}`, async () => (await server.fetch(path)).status === status);
const signalAll = (nodes, signal) => nodes.forEach((one) => one.process.kill(signal));

async function readerAt(server) {
  const chat = await Chat.open(server.ws);
  chat.say({ type: 'join', room: 'river', stalls: true });
  return Object.assign(chat, { joined: await chat.answer((m) => m.type === 'joined') });
}

test('a node that is cut off says so, and stops protected video in instant mode', async (t) => {
  const encoder = publish(`${node.rtmp}/${club.key}`);
  t.after(() => encoder.stop());
  t.after(() => signalAll(others, 'SIGCONT'));
  await answers(node, `/hls/~${ticket}/club/master.m3u8`, 200);
  const address = `${node.http.replace('http', 'ws')}/hls/~${ticket}/club/source.ws`;
  const viewer = watchInstant(address);
  await until('pictures', () => viewer.chunks.length > 0);
  const reader = await readerAt(node);
  const older = await Chat.open(node.ws, { room: 'river' });

  signalAll(others, 'SIGSTOP');
  await answers(node, '/readyz/viewers', 503);
  await assert.rejects(cluster.run(node, 'health', '--viewers'));
  const asProxy = () => fetch(node.inner + open.playlist, { headers: { 'Weir-If-Ready': '1' } });
  await until('a refusal', async () => (await asProxy()).status === 502);
  assert.equal(await statusOf(node, open.playlist), 200, 'nginx has no other node');
  await reader.sees('delivery', { stalled: true });
  assert.equal((await readerAt(node)).joined.stalled, true);
  await until('the end of the video', () => viewer.socket.readyState === viewer.socket.CLOSED);
  assert.equal(await viewer.closed, 1013);
  const late = watchInstant(address);
  assert.match(await until('a refusal', () => late.error), /503/);

  signalAll(others, 'SIGCONT');
  await reader.sees('delivery', { stalled: false });
  assert.ok(!older.received.some(({ type }) => type === 'delivery'));
  await cluster.settled();
});

test('the survivor of a majority is ready for viewers, unlike its relay', async () => {
  const relay = await Relay.start(cluster);
  await answers(relay, '/readyz/viewers', 200);
  await Promise.all(others.map((other) => other.kill()));
  await answers(node, '/readyz', 503);
  await answers(relay, '/readyz/viewers', 503);
  await answers(node, '/readyz/viewers', 200);
  await until('its health', () => cluster.run(node, 'health', '--viewers'));
  assert.equal(await statusOf(node, open.playlist), 200);
});

test('after a start without a quorum, a file makes it serve public recordings', async () => {
  const file = join(node.dir, 'data/serve-recordings');
  await node.kill('SIGTERM');
  node.start();
  await until('its start', async () =>
    /no majority/.test(await (await node.fetch('/readyz')).text()),
  );
  assert.equal(await statusOf(node, open.playlist), 503);
  assert.equal(await statusOf(node, '/readyz/viewers'), 503);

  writeFileSync(file, '');
  await answers(node, '/readyz/viewers', 200);
  await node.get(`/river/vod/${open.broadcast}`);
  await node.get(`/api/channels/river/broadcasts/${open.broadcast}`);
  await node.get(`/api/channels/river/broadcasts/${open.broadcast}/timeline`);
  await node.get(open.playlist);
  assert.match((await node.get(segment.path)).headers.get('cache-control'), /private/);
  const withTicket = closed.playlist.replace('/hls/', `/hls/~${ticket}/`);
  for (const path of [closed.playlist, withTicket, '/hls/river/source.m3u8', '/readyz']) {
    assert.equal(await statusOf(node, path), 503, path);
  }
  rmSync(file);
  await answers(node, open.playlist, 503);
});
