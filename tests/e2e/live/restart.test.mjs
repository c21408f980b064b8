// Planned stops lose no published video, and skip no segment numbers.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { PartViewer, watchOn } from '../lib/continuity.mjs';
import { makeFilm, sendFilm } from '../lib/faults/encoder.mjs';
import { liveReady, mediaPlaylist } from '../lib/hls.mjs';
import { instantUrl, watchInstant } from '../lib/instant.mjs';
import { recording, workerOf } from '../lib/media.mjs';
import { bytesOf, SMALL } from '../lib/recording.mjs';

const CONFIG = `${SMALL}media.ladder = none\nmedia.grace_ms = 120000`;
const LIVE = '/hls/river/source.m3u8';

/** `roles` are by node name. The first node gets the encoder. */
async function goLive(t, nodes, roles = {}) {
  const configOf = (name) => (roles[name] ? `node.roles = ${roles[name]}` : '');
  const cluster = await Cluster.start(CONFIG, undefined, nodes, { configOf, direct: 'restarts' });
  t.after(() => cluster.stop());
  const { key } = await cluster.channel('river');
  const film = makeFilm(join(cluster.dir, 'film.flv'));
  const [node] = cluster.nodes;
  const send = () => sendFilm(film, `${node.rtmp}/${key}`);
  send();
  await until('the stream', () => liveReady(node, 'river'));
  return { cluster, node, send };
}

async function restart(nodes) {
  await Promise.all(nodes.map((node) => node.kill('SIGTERM')));
  for (const node of nodes) {
    assert.equal(node.ended.code, 0);
    assert.doesNotMatch(readFileSync(node.log, 'utf8'), /handover_incomplete/);
    node.start();
  }
  for (const node of nodes) await until(`${node.name} ready`, () => node.get('/readyz'));
}

async function assertStopOfAllLosesNothing({ cluster, node, send }) {
  const before = await mediaPlaylist(node, LIVE);
  const [, uri] = [...before.text.matchAll(/#EXT-X-PART:.*URI="([^"]+)"/g)].at(-1);
  const part = await bytesOf(node, `/hls/river/${uri}`);
  await restart(cluster.nodes);

  const encoder = send();
  const hasResumed = async () => (await mediaPlaylist(node, LIVE)).last > before.last + 2;
  await until('the same playlist continues', hasResumed);
  assert.doesNotMatch((await mediaPlaylist(node, LIVE)).text, /DISCONTINUITY\n|GAP/);
  encoder.kill('SIGTERM');
  const path = (await recording(node, 'river')).of('source');
  const { uris, text } = await mediaPlaylist(node, path);
  const numbers = uris.map((segment) => Number(/seg-(\d+)/.exec(segment)?.[1]));
  assert.deepEqual(numbers, [...numbers.keys()], text);
  const segment = new URL(uris[/part-(\d+)/.exec(uri)[1]], node.http + path);
  assert.ok((await bytesOf(node, segment.pathname)).includes(part));
}

test('a single node records its open segment', async (t) => {
  await assertStopOfAllLosesNothing(await goLive(t, 1));
});

test('three nodes', async (t) => {
  const site = await goLive(t, 3, { n1: 'log ingest edge chat api' });

  await t.test('a rolling restart moves the worker twice, and warns viewers', async () => {
    const viewer = new PartViewer(site.node, 'river');
    for (let round = 0; round < 2; round++) {
      const { node } = workerOf(site.cluster, 'river');
      const line = watchInstant(instantUrl(node, 'river', 'source'));
      await until('a frame', () => line.chunks.length > 0);
      line.socket.send('cues 1');
      await until('a response', () => line.texts.length > 0);
      await restart([node]);
      assert.ok(line.texts.some(({ text }) => text === 'stopping'));
      await watchOn([viewer], 2);
      assert.match(readFileSync(node.log, 'utf8'), /worker_handed_over/);
      assert.doesNotMatch((await mediaPlaylist(site.node, LIVE)).text, /DISCONTINUITY\n|GAP/);
    }
    await viewer.stop();
  });

  await t.test('nodes that stop together keep the quorum until the journal is closed', () =>
    assertStopOfAllLosesNothing(site),
  );
});
