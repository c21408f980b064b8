// A cluster adds the missing renditions to a protected recording in the bucket.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { startBucket } from '../lib/bucket.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { mediaPlaylist } from '../lib/hls.mjs';
import { allLogs, allNodes } from '../lib/homes.mjs';
import { probe } from '../lib/media.mjs';
import { erased, filesIn, kept, samples, statusOf, studio } from '../lib/recording.mjs';
import { Relay } from '../lib/relay.mjs';
import { ALL, assertSameFrames, CONFIG, ladderOf, qualitiesOf, reaches } from './ladder.mjs';

let cluster, bucket, node, relay, mara, vod;
const onDisks = () => allNodes(cluster).flatMap((n) => filesIn(join(n.dir, 'data/store')));
const setAudience = (audience) => mara.must('PUT', `/audience/${vod.broadcast}`, { audience });

before(async () => {
  bucket = await startBucket();
  cluster = await Cluster.start(`${CONFIG}${bucket.config}s3.after_ms = 1s`);
  await bucket.open(join(cluster.dir, 'bucket'));
  [node] = cluster.nodes;
  mara = await studio(cluster, 'mara');
  vod = await mara.record(20);
  await setAudience('users');
  relay = await Relay.start(cluster, { trusted: true });
  await until('the move', () => onDisks().length === 0);
});
after(async () => {
  bucket?.close();
  await cluster?.stop();
});

test('strangers cause no encoding, and do not see its state', async () => {
  for (const server of [relay, ...cluster.nodes]) {
    assert.equal(await statusOf(server, vod.playlist), 403);
    assert.equal(await statusOf(server, vod.of('source')), 403);
  }
  assert.equal(await statusOf(node, `/api/channels/mara/broadcasts/${vod.broadcast}/ladder`), 401);
  const { state, missing } = await ladderOf(mara, vod);
  assert.deepEqual([state, missing], ['none', ['36p', '72p', 'audio']]);
});

test('a viewer at a relay starts it, and it survives the death of its node', async () => {
  const { ticket } = await mara.must('POST', '/addresses', { broadcast: vod.broadcast });
  bucket.fault = ({ url }) => (/source-\d+-7\.m4s/.test(url) ? 'silence' : undefined);
  const holder = await until('the encoding', async () => {
    await mediaPlaylist(relay, vod.of('source').replace('/hls/', `/hls/~${ticket}/`));
    return allNodes(cluster).find((n) => /ladder_encoding/.test(readFileSync(n.log, 'utf8')));
  });
  await until('some segments', () => onDisks().some((file) => /36px.*-2\.m4s/.test(file)));
  await holder.kill();
  bucket.fault = () => undefined;
  await until('another node', () => /rendition=36p segment=[1-9]/.test(allLogs(cluster)));
  holder.start();
  await cluster.ready();
  await reaches(mara, vod, 'done');
  assert.equal(await statusOf(node, vod.of('36p')), 403);
});

test('each quality moves to the bucket, and has all frames', async () => {
  await setAudience('public');
  await until('the move', () => onDisks().length === 0);
  assert.deepEqual(await until('the playlist', () => qualitiesOf(relay, vod.playlist)), ALL);
  assert.equal((await assertSameFrames(node, vod, '36p')).video.height, 36);
  assert.equal((await assertSameFrames(node, vod, '72p')).video.height, 72);
  assert.equal((await assertSameFrames(node, vod, 'audio')).video, undefined);
  const { text } = await mediaPlaylist(node, vod.of('36p'));
  assert.equal(text.match(/EXT-X-MAP/g).length, 1);
});

test('a cut and a deletion erase them, except for a clip', async () => {
  const { broadcast } = vod;
  const added = (await samples(node, vod)).filter(({ path }) => /px|audiox/.test(path));
  const range = { broadcast, from_ms: 4100, to_ms: 9900 };
  const clip = await mara.must('POST', '/clips', { ...range, title: 'Look' });
  await mara.must('POST', '/cut', { broadcast, from_ms: 0, to_ms: 1900 });
  await erased(
    cluster,
    added.filter(({ from }) => from < 1),
  );
  await mara.must('DELETE', `/broadcasts/${broadcast}`);
  await erased(
    cluster,
    added.filter(({ from }) => from > 11),
  );
  await kept(
    cluster,
    added.filter(({ from }) => from > 5 && from < 9),
  );
  assert.deepEqual(await qualitiesOf(node, clip.playlist), ALL);
  assert.equal((await probe(node.http + clip.playlist.replace('master', '36p'))).video.height, 36);
  await cluster.cli('replay', '--verify');
});
