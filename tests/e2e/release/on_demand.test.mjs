// Nodes of 0.3 know no paused qualities, so none pauses until the last of them is upgraded.
import assert from 'node:assert/strict';
import { appendFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { Cluster, until, weir } from '../lib/cluster.mjs';
import { mediaPlaylist } from '../lib/hls.mjs';
import { offers, probe, recording } from '../lib/media.mjs';
import { total } from '../lib/metrics.mjs';
import { SMALL, stream } from '../lib/recording.mjs';
import { format3Program } from '../lib/released.mjs';

const FILM_S = 200;
let cluster;

async function upgrade(node) {
  await node.kill('SIGTERM');
  node.program = weir;
  appendFileSync(node.config, '\nmedia.encode = on_demand\n');
  node.start();
  await until(`${node.name} ready`, () => node.get('/readyz'));
}

/** Resolves with its encoder, after some segments without a viewer of the quality. */
async function goLive(t, name) {
  const [node] = cluster.nodes;
  const { key } = await cluster.channel(name);
  const encoder = stream(node, key, FILM_S, { burst: 10 });
  t.after(() => encoder.kill());
  await offers(node, name, ['source', '36p']);
  const newest = async () => (await mediaPlaylist(node, `/hls/${name}/source.m3u8`)).last;
  await until('some segments', async () => (await newest()) > 3);
  return encoder;
}

before(async () => {
  cluster = await Cluster.start(`${SMALL}media.ladder = 36p`, undefined, 3, {
    configOf: (name) => (name === 'n3' ? 'node.roles = log,ingest,edge,chat,api' : ''),
    prepare: (node) => Object.assign(node, { program: format3Program() }),
    direct: 'it chooses the nodes',
  });
  for (const node of cluster.nodes.slice(0, 2)) await upgrade(node);
});
after(() => cluster?.stop());

test('a new worker encodes an unwatched quality for the older node', async (t) => {
  const older = cluster.nodes[2];
  await (await goLive(t, 'before')).stop();
  const vod = await recording(older, 'before');
  const [source, quality] = await Promise.all(
    ['source', '36p'].map((name) => probe(older.http + vod.of(name))),
  );
  assert.ok(quality.video.times[0] < source.video.times[0] + 1);
  assert.ok(quality.video.times.at(-1) > source.video.times.at(-1) - 1);
});

test('after the upgrade, it pauses until a viewer comes', async (t) => {
  const last = cluster.nodes[2];
  await upgrade(last);
  await cluster.settled();
  await goLive(t, 'later');
  assert.equal(await total(cluster, 'weir_transcode_paused_qualities'), 1);
  await until('the quality', () => mediaPlaylist(last, '/hls/later/36p.m3u8'));
  assert.equal(await total(cluster, 'weir_transcode_encoded_qualities'), 1);
});
