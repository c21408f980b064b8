// A relay whose process was paused, as on a suspended virtual machine.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { Chat } from '../lib/chat.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { instantUrl, watchInstant } from '../lib/instant.mjs';
import { offers } from '../lib/media.mjs';
import { SMALL } from '../lib/recording.mjs';
import { Relay } from '../lib/relay.mjs';
import { publish } from '../lib/stream.mjs';

const LEASE_MS = 10_000;

function watch(relay) {
  return until('a first frame', () => {
    const viewer = watchInstant(instantUrl(relay, 'river', 'source'));
    const first = new Promise((done) => viewer.socket.once('message', () => done(viewer)));
    return Promise.race([first, viewer.closed.then(() => false)]);
  });
}

test('frames and messages in its sockets reach no viewer after its lease', async (t) => {
  const cluster = await Cluster.start(`${SMALL}media.rung_height = 0`, undefined, 1);
  t.after(() => cluster.stop());
  const [node] = cluster.nodes;
  const { key, owner } = await cluster.channel('river');
  const encoder = publish(`${node.rtmp}/${key}`, 0, 'testsrc2=size=160x90:rate=30');
  t.after(() => encoder.stop());
  const relay = await Relay.start(cluster);
  await offers(node, 'river', ['source']);
  const viewer = await watch(relay);
  const writer = await Chat.open(node.ws, { room: 'river', token: owner.token });
  const reader = await until('the chat', () => Chat.open(relay.ws, { room: 'river' }));

  relay.process.kill('SIGSTOP');
  await writer.must('send', { text: 'late' });
  await sleep(LEASE_MS + 500);
  const received = viewer.chunks.length;
  relay.process.kill('SIGCONT');
  assert.equal(await viewer.closed, 1013);
  assert.equal(viewer.chunks.length, received);
  assert.equal(await reader.closed, 1013);
  assert.ok(!reader.received.some(({ text }) => text === 'late'));
  await watch(relay);
});
