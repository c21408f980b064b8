// One short use of transactions and of each input besides RTMP. The long tests have the details.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { makeClip, pictures, send } from '../lib/inputs.mjs';
import { kafkajs, kcat, startKafka } from '../lib/kafka.mjs';
import { closeWhipLibrary, loadFilm, WhipSender } from '../lib/whip/senders.mjs';
import { Camera, footage } from '../pull/camera.mjs';
import { Source } from '../pull/sources.mjs';
import { H264, makeFile, PICTURE, SOUND, uploader } from '../uploads/upload.mjs';

const OPTIONS = [
  'limits.request_ms_per_address = 0',
  'media.ladder = none',
  'media.segment_ms = 1000',
  'pull.hosts = 127.0.0.1',
];

async function assertRecords(channel, stop) {
  await channel.grows(2);
  await stop();
  assert.ok(new Set(await pictures(await channel.recording())).size > 1);
}

describe('one node', { concurrency: 5 }, () => {
  let cluster, node, clip, cameraFilm, whipFilm;

  before(async () => {
    cluster = await startKafka(OPTIONS, { nodes: 1, srt: true, whip: true });
    [node] = cluster.nodes;
    clip = await makeClip(join(cluster.dir, 'clip.mp4'));
    cameraFilm = footage(1);
    whipFilm = loadFilm(clip);
  });
  after(async () => {
    await cluster?.stop();
    closeWhipLibrary();
  });

  it('shows readers only the committed transactions', async (t) => {
    const topic = 'orders';
    await cluster.cli('topic', 'create', topic, '--partitions', '1');
    const kafka = kafkajs(cluster, { retry: { retries: 20 } });
    const producer = kafka.producer({ transactionalId: 'shop', idempotent: true });
    t.after(() => producer.disconnect());
    await producer.connect();
    for (const [i, end] of ['commit', 'abort', 'commit'].entries()) {
      const transaction = await producer.transaction();
      await transaction.send({ topic, messages: [{ value: `${i}` }] });
      await transaction[end]();
    }
    const read = ['-C', '-t', topic, '-c', '2', '-X', 'isolation.level=read_committed'];
    assert.equal(await kcat(cluster, read), '0\n2\n');
  });

  it('records SRT', async (t) => {
    const channel = await Source.set(cluster);
    const encoder = send(clip, `${node.srt}?connect_timeout=30000&streamid=${channel.key}`);
    t.after(() => encoder.kill());
    await assertRecords(channel, () => channel.ask('POST', {}, 'end'));
  });

  it('records WHIP', async (t) => {
    const channel = await Source.set(cluster);
    const sender = await WhipSender.start(whipFilm, node.whip, channel.key);
    t.after(() => sender.close());
    await assertRecords(channel, () => sender.stop());
  });

  it('records an RTSP camera', async (t) => {
    const camera = await Camera.start(cameraFilm);
    t.after(() => camera.close());
    const channel = await Source.set(cluster, camera.url);
    await assertRecords(channel, () => channel.ask('DELETE'));
  });

  it('converts an uploaded file', async () => {
    const owner = await uploader(cluster, 'mara');
    const file = await makeFile(cluster.dir, 'small.mp4', `${PICTURE} ${SOUND} -t 2 ${H264}`);
    const { of } = await owner.published(await owner.send(file));
    assert.equal((await pictures(of('source'))).length, 20);
  });
});
