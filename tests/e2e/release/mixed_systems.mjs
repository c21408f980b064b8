// One cluster with the programs of two systems. `./dev mixed` runs it, and sets WEIR_OTHER to a
// command that starts the other system's program. n3 always has another system than n1 and n2.
import assert from 'node:assert/strict';
import { readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Chat } from '../lib/chat.mjs';
import { Cluster, until, weir } from '../lib/cluster.mjs';
import { mediaPlaylist } from '../lib/hls.mjs';
import { offers, probe, recording, workerOf } from '../lib/media.mjs';
import { publish } from '../lib/stream.mjs';

const OTHER = process.env.WEIR_OTHER;
const RENDITIONS = ['source', '72p'];
const CONFIG = `log.topic = chat partitions=1 retain_ms=2s
log.topic = lifecycle partitions=1
log.topic = accounts partitions=1
log.topic = ledger partitions=1
chat.rate_ms = 0
media.rung_height = 72
media.grace_ms = 3000`;

let cluster, channel;
const said = [];

function prepare(node) {
  node.program = node.name === 'n3' ? OTHER : weir;
  // The encoder's node has no worker, so the encoder stays connected when a worker's node dies.
  const roles = node.name === 'n1' ? '\nnode.roles = log ingest edge chat api' : '';
  node.cluster.rewrite(node, CONFIG + roles);
}

async function start(node) {
  node.start();
  await until(`${node.name} is ready`, () => node.get('/readyz'));
  await cluster.cli('cluster', 'balance', '--wait');
}

async function say(node, text) {
  const chat = await Chat.open(node.ws, { token: channel.owner.token, room: 'mara' });
  const ack = await chat.send(text);
  await chat.close();
  assert.equal(ack.type, 'ack');
  said.push(text);
  return ack.offset;
}

async function hasAllMessages(node) {
  await until(`all messages on ${node.name}`, async () => {
    const chat = await Chat.open(node.ws, { room: 'mara', history: 50 });
    const { items } = await chat.wait((m) => m.type === 'history');
    await chat.close();
    const texts = items.filter((item) => item.type === 'message').map((item) => item.text);
    assert.deepEqual(texts, said);
    return true;
  });
}

async function chatStart() {
  const args = ['log', 'describe', 'chat', '--json', '--timeout', '1000'];
  const { stdout } = await cluster.run(cluster.nodes[0], ...args).catch((failure) => failure);
  return Math.max(...JSON.parse(stdout).map((replica) => replica.start_offset ?? 0));
}

async function loadSnapshotOfTheOthers() {
  const [n1, , n3] = cluster.nodes;
  await n3.kill();
  rmSync(join(n3.dir, 'data'), { recursive: true });
  const offset = await say(n1, `while n3 was down ${said.length}`);
  await until('the message is only in a snapshot', async () => (await chatStart()) > offset);
  await start(n3);
  await hasAllMessages(n3);
  assert.ok((await n3.metric('weir_snapshots_loaded_total')) > 0);
}

async function moreSegments() {
  const newest = async () => (await mediaPlaylist(cluster.nodes[0], '/hls/mara/72p.m3u8')).last;
  const last = await until('a playlist', async () => (await newest()) + 1);
  await until('more segments', async () => (await newest()) > last);
}

before(async () => {
  assert.ok(OTHER, 'WEIR_OTHER is not set: run ./dev mixed');
  cluster = await Cluster.start('', undefined, 3, { prepare });
  channel = await cluster.channel('mara');
});

after(() => cluster?.stop());

test('each system continues a quality that the other has begun', async () => {
  const [n1] = cluster.nodes;
  const encoder = publish(`${n1.rtmp}/${channel.key}`, undefined, 'testsrc2=size=256x144:rate=15');
  const takenOverBy = new Set();
  try {
    await offers(n1, 'mara', RENDITIONS);
    while (takenOverBy.size < 2) {
      await moreSegments();
      const { node } = workerOf(cluster, 'mara');
      await node.kill();
      await until('another worker', () => workerOf(cluster, 'mara').node !== node);
      takenOverBy.add(workerOf(cluster, 'mara').node.program);
      await moreSegments();
      await start(node);
    }
  } finally {
    await encoder.stop();
  }
  const { of } = await recording(n1, 'mara');
  for (const name of RENDITIONS) {
    const { video, audio } = await probe(n1.http + of(name)); // fails on any decoding error
    assert.ok(video.times.length > 0 && audio.times.length > 0, name);
  }
});

test("the other system loads this one's snapshot", loadSnapshotOfTheOthers);

test('each data folder opens on the other system, and its views are kept', async () => {
  for (const node of cluster.nodes) {
    await say(node, `before ${node.name} moved`);
    await node.kill('SIGTERM');
    assert.deepEqual(node.ended, { code: 0, signal: null });
    const views = readdirSync(join(node.dir, 'data/views'));
    assert.ok(views.some((name) => name.endsWith('.sst')));
    node.program = node.program === weir ? OTHER : weir;
    await start(node);
    await hasAllMessages(node);
    assert.doesNotMatch(readFileSync(node.log, 'utf8'), /view_store_rebuild/);
  }
});

test("this system loads the other one's snapshot", loadSnapshotOfTheOthers);

test('replicas and views are equal', async () => {
  assert.match(await cluster.cli('log', 'verify'), /all replicas are equal/);
  assert.match(await cluster.cli('replay', '--verify'), / 3 nodes compared, 0 different/);
});
