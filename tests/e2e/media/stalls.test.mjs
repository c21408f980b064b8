// A broadcast outlasts a lost quorum, and still ends when its encoder is gone.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { total } from '../lib/metrics.mjs';
import { SMALL, stream, studio } from '../lib/recording.mjs';

const GRACE_S = 8;
let cluster, channel, encoder, n1, others;

const listing = () => n1.json('/api/channels/alice/broadcasts');
const lateSeconds = () => total(cluster, 'weir_ingest_late_seconds_total');

async function publishes() {
  const playlist = async () => (await n1.get('/hls/alice/source.m3u8')).text();
  const earlier = await until('the playlist', playlist);
  await until('a new part', async () => {
    const text = await playlist();
    return text !== earlier && text.includes('PRELOAD-HINT');
  });
  await until('live video', async () => (await channel.ask('GET', '/health')).unpublished_s < 3);
}

before(async () => {
  cluster = await Cluster.start(`${SMALL}media.ladder = none\nmedia.grace_ms = ${GRACE_S * 1000}`);
  [n1, ...others] = cluster.nodes;
  channel = await studio(cluster, 'alice');
  encoder = stream(n1, channel.key, 600, { rate: 1 });
  await publishes();
});

after(async () => {
  encoder?.kill();
  await cluster?.stop();
});

test('the broadcast continues after longer than the grace time without a quorum', async () => {
  const earlier = await lateSeconds();
  await Promise.all(others.map((node) => node.kill()));
  await until('late video', async () => (await lateSeconds()) > earlier + 2 * GRACE_S);
  for (const node of others) node.start();
  await publishes();
  const { live, broadcasts } = await listing();
  assert.ok(live);
  assert.equal(broadcasts.length, 1);
});

test('the broadcast ends when the encoder and its node are gone', async () => {
  await n1.kill();
  await until(
    'the end',
    async () => !(await others[0].json('/api/channels/alice/broadcasts')).live,
  );
});
