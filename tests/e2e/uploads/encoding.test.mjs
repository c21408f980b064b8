// The file profile: B-frames, sizes, deinterlacing and captions.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { withCaptions } from '../lib/captions.mjs';
import { Cluster } from '../lib/cluster.mjs';
import { probe } from '../lib/media.mjs';
import { SMALL } from '../lib/recording.mjs';
import { ffmpeg, H264, makeFile, SOUND, uploader } from './upload.mjs';

const MOTION = '-f lavfi -i testsrc2=size=128x96:rate=30 -t 4.5';
let cluster, mara;

const make = (name, words) => makeFile(cluster.dir, name, words);
const recordingOf = async (file) => mara.published(await mara.send(file));
const videoBytes = async (url) => (await ffmpeg(`-i ${url} -map v -c copy -f data -`)).length;

async function countFrames(url, type) {
  const options = `-vf select='eq(pict_type,${type})' -fps_mode passthrough -s 1x1 -pix_fmt gray`;
  return (await ffmpeg(`-i ${url} ${options} -f rawvideo -`)).length;
}

before(async () => {
  cluster = await Cluster.start(`${SMALL}media.ladder = 72p`, undefined, 1);
  mara = await uploader(cluster, 'mara');
});
after(() => cluster.stop());

const SOURCES = {
  'in_order.mp4': `${H264} -bf 0 -crf 35`,
  'reordered.mkv': `${H264} -crf 35`,
  'encoded.mov': '-c:v mjpeg',
};
for (const [name, codec] of Object.entries(SOURCES)) {
  test(`a rendition of ${name} has B-frames, the source's times and fewer bytes`, async () => {
    const { of } = await recordingOf(await make(name, `${MOTION} ${codec}`));
    const { times } = (await probe(of('source'))).video;
    assert.equal(times.length, 135);
    assert.deepEqual((await probe(of('72p'))).video.times, times);
    assert.ok((await countFrames(of('72p'), 'B')) > 0);
    assert.equal((await countFrames(of('source'), 'B')) > 0, name !== 'in_order.mp4');
    assert.ok((await videoBytes(of('72p'))) < (await videoBytes(of('source'))));
  });
}

test('an audio file and slides have a keyframe every 10 s', async () => {
  const slides = `-f lavfi -i smptebars=size=128x96:rate=5 -t 15 ${H264} -g 100`;
  for (const file of [await make('talk.mp3', `${SOUND} -t 15`), await make('slides.mp4', slides)]) {
    assert.equal(await countFrames((await recordingOf(file)).of('source'), 'I'), 2);
  }
});

test('interlaced video keeps the lines of both fields', async () => {
  const lines = 'drawbox=0:10:64:1:white:fill,drawbox=0:21:64:1:white:fill,setfield=tff';
  const words = `-f lavfi -i color=black:size=64x64,${lines} -t 1 ${H264} -flags +ildct+ilme`;
  const { of } = await recordingOf(await make('fields.ts', words));
  const columns = await ffmpeg(`-i ${of('source')} -vf format=gray,crop=1:64 -f rawvideo -`);
  const bright = [...columns.subarray(-64)].flatMap((level, y) => (level > 80 ? [y] : []));
  assert.deepEqual(bright, [10, 21]);
});

test('CEA-608 captions survive in every encoded rendition', async () => {
  const plain = await make('plain.h264', `${MOTION} ${H264} -bf 0 -pix_fmt yuv422p`);
  writeFileSync(join(cluster.dir, 'captioned.h264'), withCaptions(plain, 'Good evening'));
  const { of } = await recordingOf(await make('captioned.mp4', '-i captioned.h264 -c copy'));
  for (const name of ['source', '72p']) {
    await make('result.mp4', `-i ${of(name)} -c copy`);
    const cues = await make('result.srt', '-f lavfi -i movie=result.mp4[out+subcc]');
    assert.match(String(cues), /Good evening/, name);
  }
});

test('the command that cuts reports the range between the keyframes', async () => {
  const id = await mara.send(await make('cut.mp4', `${MOTION} ${H264} -bf 0 -g 60`));
  await mara.ended(id);
  const { stdout, stderr } = await cluster.run(
    cluster.nodes[0],
    'broadcast',
    'cut',
    'mara',
    id,
    '3-4',
  );
  assert.equal(stdout, `broadcast ${id} of mara: cut 3-4\n`);
  assert.match(stderr, /rounded outwards.* lacks 0:00:02.0 to 0:00:04.0$/m);
});
