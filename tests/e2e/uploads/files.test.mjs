// Which files become recordings, and that those work like any other.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { pitch, probe } from '../lib/media.mjs';
import { bytesOf, kept, samples, segments, SMALL, statusOf } from '../lib/recording.mjs';
import { loopOf, offAir, onAir } from '../recordings/rerun.mjs';
import { Backup } from '../lib/restore.mjs';
import { publish } from '../lib/stream.mjs';
import { ffmpeg, filesOf, H264, makeFile, MIB, PICTURE, SOUND, TUS, uploader } from './upload.mjs';

// After three seconds, the picture turns white and the sound begins.
const FLASH = "-f lavfi -i color=black:size=96x64:rate=25,negate=enable='gte(t,3)'";
const BEEP = "-f lavfi -i aevalsrc='gte(t,3)*sin(2764*t)/2':s=44100";
const BOTH = `${FLASH} ${BEEP} -t 5`;
let cluster, node, mara, plain;

const make = (name, words) => makeFile(cluster.dir, name, words);
const recordingOf = async (file) => mara.published(await mara.send(file));
const near = (value, wanted, slack) =>
  assert.ok(Math.abs(value - wanted) <= slack, `${value} is not ${wanted}`);
const grey = (url, size) =>
  ffmpeg(
    `-i ${url} -an -vf scale=${size}:flags=area -fps_mode passthrough -pix_fmt gray -f rawvideo -`,
    cluster.dir,
  );

before(async () => {
  cluster = await Cluster.start(`${SMALL}media.ladder = 160p audio`, undefined, 1);
  [node] = cluster.nodes;
  mara = await uploader(cluster, 'mara');
  plain = await make('plain.mp4', `${PICTURE} ${SOUND} -t 12 -vf noise=alls=40:allf=t ${H264}`);
});
after(() => cluster.stop());

const FORMATS = {
  'b_frames.mp4': `${BOTH} ${H264}`,
  'b_frames.mkv': `${BOTH} ${H264} -c:a flac -ac 6`,
  'editor.mov': `${BOTH} -c:v prores -c:a pcm_s24le`,
  'hevc.mov': `${BOTH} -c:v libx265 -pix_fmt yuv420p10le -x265-params log-level=none -tag:v hvc1`,
  'odd_size.webm': `${BOTH} -vf scale=97:63 -c:v libvpx-vp9 -deadline realtime -live 1`,
  'h264.ts': `${BOTH} ${H264} -c:a aac`,
  'wrapping_times.ts': `${BOTH} -c:v mpeg2video -flags +ildct -c:a ac3 -output_ts_offset 95440`,
  'xvid.avi': `${BOTH} -c:v mpeg4 -bf 2 -c:a pcm_s16le`,
  'variable_rate.mp4': `${BOTH} -vf select='lt(t,1)+gte(t,3)' -fps_mode vfr ${H264}`,
};
for (const [name, words] of Object.entries(FORMATS)) {
  test(`${name} becomes a recording whose sound and picture agree`, async () => {
    const one = await recordingOf(await make(name, words));
    const { video, audio } = await probe(one.of('source'));
    assert.deepEqual(
      [video.codec_name, video.pix_fmt, audio.codec_name],
      ['h264', 'yuv420p', 'aac'],
    );
    near(one.duration_ms, 5000, 100);
    const flash = (await grey(one.of('source'), '1:1')).findIndex((level) => level > 128);
    const sound = await ffmpeg(`-i ${one.of('source')} -ac 1 -ar 8000 -f u8 -`);
    const beep = sound.findIndex((level) => level > 136) / 8000 + audio.times[0];
    near(video.times[flash], beep, 0.05);
    near(beep, 3, 0.15);
  });
}

test('playable H.264 is copied, also without sound', async () => {
  for (const name of ['copied.mp4', 'copied.mkv', 'copied.ts']) {
    const one = await recordingOf(await make(name, `${PICTURE} -t 5 -vf fps=30000/1001 ${H264}`));
    assert.ok((await grey(one.of('source'), '96:64')).equals(await grey(name, '96:64')), name);
    assert.doesNotMatch(String(await bytesOf(node, one.playlist)), /mp4a/);
  }
});

test('what an editor has trimmed stays hidden', async () => {
  await make('long.mp4', `${BOTH} ${H264} -g 250`);
  const one = await recordingOf(await make('trimmed.mp4', '-ss 3.2 -i long.mp4 -c copy'));
  near(one.duration_ms, 1800, 100);
  assert.ok((await grey(one.of('source'), '1:1')).every((level) => level > 128));
});

test('joined MPEG-TS files play one after the other', async () => {
  const half = await make('half.ts', `${BOTH} ${H264}`);
  near((await recordingOf(Buffer.concat([half, half]))).duration_ms, 10_000, 200);
});

test("a file's rotation holds in every quality", async () => {
  const corner = '-f lavfi -i color=black:size=320x180:rate=5,drawbox=0:0:160:90:white:fill';
  const file = await make('level.mp4', `${corner} -t 1 ${H264}`);
  const matrix = file.indexOf('tkhd') + 44;
  // a, b, c and d of the matrix, and which quarter is then white.
  const turns = [
    [0, 1, -1, 0, 1],
    [-1, 0, 0, -1, 3],
    [0, -1, 1, 0, 2],
  ];
  for (const turn of turns) {
    [0, 4, 12, 16].forEach((at, i) => file.writeInt32BE(turn[i] << 16, matrix + at));
    const one = await recordingOf(file);
    for (const url of [one.of('source'), one.of('160p'), node.inner + one.thumbnail]) {
      assert.equal(
        (await grey(url, '2:2')).findIndex((level) => level > 128),
        turn[4],
        url,
      );
    }
    assert.match(String(await bytesOf(node, one.playlist)), turn[0] ? /=320x180/ : /=180x320/);
  }
});

test('an MP3 file shows its cover, or else black', async () => {
  await make('cover.png', '-f lavfi -i color=white:size=64x64,scale=75:75 -frames:v 1');
  const bare = await make('bare.mp3', `${SOUND} -t 5`);
  const covered = await make('covered.mp3', '-i bare.mp3 -i cover.png -map 0 -map 1 -c copy');
  for (const file of [bare, covered]) {
    const one = await recordingOf(file);
    near(one.duration_ms, 5000, 200);
    assert.equal(await pitch(one.of('audio')), 440);
    near((await grey(one.of('source'), '1:1')).at(-1), file === bare ? 0 : 255, 5);
  }
});

test('MP3 with a cover, and MPEG-TS, can be scheduled', async () => {
  const white = '-f lavfi -i color=white:size=96x64:rate=10';
  const files = {
    radio: await make('radio.mp3', `${SOUND} ${white},trim=end_frame=1 -t 6 -map 0 -map 1`),
    archive: await make('archive.ts', `${white} ${SOUND} -t 6 ${H264}`),
  };
  for (const [name, file] of Object.entries(files)) {
    const owner = await uploader(cluster, name);
    const one = await owner.published(await owner.send(file));
    await owner.must('POST', '/schedule', loopOf([one], { record: true }));
    const { broadcast } = await onAir(node, name);
    await owner.live(4);
    await owner.must('POST', '/end');
    await offAir(node, name);
    const played = one.of('source').replace(one.broadcast, broadcast);
    near(await pitch(played), 440, 100); // the loop's end may lie in that second
    near((await grey(played, '1:1')).at(-1), 255, 5);
  }
});

test("a file that can't be used is refused with the reason, and leaves no bytes", async () => {
  writeFileSync(join(cluster.dir, 'words.srt'), '1\n00:00:01,000 --> 00:00:02,000\nHello\n');
  const cases = [
    ['format', Buffer.from('Minutes of the meeting\n'.repeat(100))],
    ['format', Buffer.from('ffconcat version 1.0\nfile plain.mp4\n')],
    ['format', await make('raw.y4m', `${PICTURE} -t 1`)],
    ['damaged', plain.subarray(0, plain.length >> 1)],
    ['codec', await make('rare.mkv', `${PICTURE} -t 1 -c:v asv1`)],
    ['empty', await make('words.mkv', '-i words.srt')],
    ['size', await make('wide.mkv', `${PICTURE} -t 0.2 -vf scale=9000:16,setsar=1 ${H264}`)],
    ['length', await make('days.mkv', `-f lavfi -i color=size=32x32:rate=1/1000 -t 90000 ${H264}`)],
  ];
  for (const [reason, file] of cases) {
    const upload = await mara.ended(await mara.send(file));
    assert.equal(upload.reason, reason, upload.message);
    await until('the erasure', () => filesOf(cluster, upload.upload).length === 0);
    assert.equal(await statusOf(node, `/api/channels/mara/broadcasts/${upload.upload}`), 404);
  }
});

test('the command makes a draft while the channel streams', async (t) => {
  const noor = await uploader(cluster, 'noor');
  const encoder = publish(`${node.rtmp}/${noor.key}`, undefined, 'testsrc2=size=96x64:rate=30');
  t.after(() => encoder.stop());
  const live = await noor.live(1);
  const upload = (file, ...more) =>
    cluster.run(node, 'recording', 'upload', 'noor', join(cluster.dir, file), ...more);
  const { stdout, stderr } = await upload('plain.mp4', '--title', 'Grüße');
  assert.match(stderr, /uploading +\[#{30}\] 100 %[^]*converting \[#{30}\] 100 %/);
  const [, id] = /^recording (\w{16}) of noor is a draft/.exec(stdout);
  const [draft] = (await noor.must('GET', '/broadcasts?personal=1')).broadcasts;
  assert.deepEqual(
    [draft.broadcast, draft.title, draft.live, draft.uploaded],
    [id, 'Grüße', false, true],
  );
  assert.equal(await statusOf(node, draft.playlist), 403);
  assert.equal(await statusOf(node, draft.thumbnail), 403);
  const { broadcasts } = await node.json('/api/channels/noor/broadcasts');
  assert.deepEqual(
    broadcasts.map((b) => [b.broadcast, b.live]),
    [[live.broadcast, true]],
  );
  await noor.published(id);
  await until(
    'the search',
    async () => (await node.json('/api/search?q=Grüße')).broadcasts.length === 1,
  );
  await assert.rejects(upload('absent.mp4'), /absent.mp4: No such file/);
  await assert.rejects(upload('n1'), /no regular file/);
  writeFileSync(join(cluster.dir, 'notes.txt'), 'Notes');
  await assert.rejects(upload('notes.txt'), /notes.txt: this is not an MP4/);
});

test('an uploaded recording can be restored, clipped, cut, exported and deleted', async () => {
  const one = await recordingOf(plain);
  const { broadcast } = one;
  await until(
    'no pieces',
    () => !filesOf(cluster, broadcast).some((file) => file.includes('/upload-')),
  );
  const all = (await samples(node, one)).filter(({ path }) => path.includes('source'));
  await mara.patch(await mara.create(MIB), 0, randomBytes(1000));
  const backup = await Backup.make(cluster, cluster.dir);
  await backup.pass();
  const restored = await backup.restore({ nodes: 1 });
  try {
    assert.equal(restored.summary.missing_media_files, 0);
    await kept(restored, all);
    const { uploads } = await restored.admin('GET', mara.path);
    assert.ok(uploads.every(({ state }) => state === 'refused'));
  } finally {
    await restored.stop();
  }
  const clip = await mara.must('POST', '/clips', {
    broadcast,
    title: 'End',
    from_ms: 6000,
    to_ms: 12_000,
  });
  assert.equal((await probe(node.inner + clip.download)).video.times.length, 60);
  await mara.must('DELETE', `/clips/${clip.clip}`);
  await mara.must('POST', '/cut', { broadcast, from_ms: 2000, to_ms: 4000 });
  assert.equal((await segments(node, one.playlist)).find((s) => s.isGap).from, 2);
  assert.equal(
    (await probe(node.inner + (await mara.exported(broadcast)))).video.times.length,
    100,
  );
  await mara.must('DELETE', `/broadcasts/${broadcast}`);
  assert.equal(await statusOf(node, one.playlist), 404);
  await until('the erasure', () => filesOf(cluster, broadcast).length === 0);
});

test('an upload never pushes out a recording, but limits apply to it later', async () => {
  const teo = await uploader(cluster, 'teo');
  await teo.must('PUT', '/settings', { no_recording: true });
  await teo.must('PUT', '/storage', { retain_mib: 1 });
  const first = await teo.published(await teo.send(plain));
  const refusal = await teo.request('POST', '', { ...TUS, 'upload-length': MIB });
  assert.deepEqual([refusal.status, (await refusal.json()).error], [413, 'quota']);
  const grows = await make(
    'grows.mkv',
    `${PICTURE} -f lavfi -i anoisesrc -t 30 ${H264} -c:a mp3 -b:a 32k`,
  );
  assert.equal((await teo.ended(await teo.send(grows))).reason, 'quota');
  assert.equal(await statusOf(node, first.playlist), 200);
  await teo.must('PUT', '/storage', { retain_mib: 0 });
  await teo.published(await teo.send(grows));
  await teo.must('PUT', '/storage', { retain_mib: 1 });
  await until('the retention', () => filesOf(cluster, first.broadcast).length === 0);
});
