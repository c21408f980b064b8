// An encoder whose clock runs fast, and which drops most of every second group of pictures.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Child } from '../lib/child.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { instantUrl, watchInstant } from '../lib/instant.mjs';
import { offers, probe } from '../lib/media.mjs';

const ENCODER =
  `-v error -nostdin -readrate 1.5 -f lavfi -i testsrc2=s=320x180:r=15[out0];sine[out1]
  -c:v libx264 -preset superfast -tune zerolatency -g 30 -sc_threshold 0 -c:a aac
  -bsf:v noise=drop=gt(mod(n\\,60)\\,36) -f flv`.split(/\s+/);
const VIDEOS = ['source', '90p'];

let cluster, node, encoder, viewers;
before(async () => {
  cluster = await Cluster.start('media.ladder = 90p');
  const { key } = await cluster.channel('rapids');
  node = cluster.nodes[1];
  encoder = new Child('ffmpeg', [...ENCODER, `${cluster.nodes[0].rtmp}/${key}`]);
  await offers(node, 'rapids', VIDEOS);
  viewers = [...VIDEOS, 'audio'].map((name) => watchInstant(instantUrl(node, 'rapids', name)));
  const epochs = (viewer) => new Set(viewer.chunks.map((chunk) => chunk.epoch));
  await until('corrections', () => viewers.every((viewer) => epochs(viewer).size > 3));
});
after(async () => {
  for (const { socket } of viewers ?? []) socket.close();
  encoder?.kill('SIGTERM');
  await encoder?.ended;
  await cluster?.stop();
});

const longestStep = ({ times }) => Math.max(...times.slice(1).map((time, i) => time - times[i]));

test('pictures and sound go on in every rendition', async () => {
  for (const { chunks } of viewers) {
    const file = join(cluster.dir, 'instant.mp4');
    writeFileSync(file, Buffer.concat([chunks[0].init, ...chunks.map((chunk) => chunk.fragment)]));
    const { video, audio } = await probe(file);
    assert.ok(longestStep(video) < 1, `${longestStep(video)} s without a picture`);
    assert.ok(longestStep(audio) < 0.03, `${longestStep(audio)} s without sound`);
  }
});

test('playlists get the corrected dates of instant mode', async () => {
  const { epoch, time } = viewers[0].chunks.findLast(
    (chunk, i, all) => chunk.epoch !== all[i - 1].epoch,
  );
  const date = new Date(epoch + Math.round(time * 1000)).toISOString();
  for (const name of VIDEOS) {
    await until(`${date} in ${name}`, async () => {
      const playlist = await (await node.get(`/hls/rapids/${name}.m3u8`)).text();
      return playlist.includes(`#EXT-X-PROGRAM-DATE-TIME:${date}`);
    });
  }
});
