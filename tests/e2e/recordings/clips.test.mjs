// Clips and exports: their limits, their pages, and MP4 files that decode to the same pictures as the recording.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { after, before, test } from 'node:test';
import { promisify } from 'node:util';
import { Cluster, until } from '../lib/cluster.mjs';
import { probe, recording } from '../lib/media.mjs';
import { curlTarget, ffmpegInput } from '../lib/names.mjs';
import { bytesOf, FPS, segments, SMALL, statusOf, stream, studio } from '../lib/recording.mjs';
import { account, openRoom } from '../lib/room.mjs';

const run = async (program, ...args) =>
  (await promisify(execFile)(program, args, { encoding: 'buffer', maxBuffer: 1 << 28 })).stdout;
const pictures = async (url) =>
  String(
    await run(
      'ffmpeg',
      '-v',
      'error',
      ...ffmpegInput(url),
      '-map',
      '0:v:0',
      '-fps_mode',
      'passthrough',
      '-f',
      'framemd5',
      '-',
    ),
  ).match(/\w{32}$/gm);

let cluster, n1, n2, n3;
before(async () => {
  cluster = await Cluster.start(`${SMALL}media.rung_height = 0`);
  [n1, n2, n3] = cluster.nodes;
});
after(() => cluster.stop());

test('100 clips of live video are made at once; each has a page, a preview and a file', async (t) => {
  const room = await openRoom(t, cluster, 'mara');
  const [mara, teo, bea] = [
    await studio(cluster, 'mara', room.owner),
    await account(cluster, 'teo'),
    await account(cluster, 'bea'),
  ];
  const title = 'The "cat" <b>steers</b> 🐈';
  const clip = (more, person = teo) => mara.ask('POST', '/clips', { title, ...more }, person);
  assert.match((await clip()).message, /no channel mara is live/);
  const encoder = stream(n1, mara.key, 130, { burst: 70, rate: 30 });
  t.after(() => encoder.kill());
  const { broadcast } = await mara.live(70);
  const made = await Promise.all(
    Array.from({ length: 100 }, (_, i) => clip({ seconds: 5 + (i % 56) })),
  );
  // The live end may lie inside a segment. Both ends are then rounded outwards.
  made.forEach((c, i) => {
    const least = 2000 * Math.ceil((5 + (i % 56)) / 2);
    assert.ok(
      [least, least + 2000].includes(c.duration_ms),
      c.message ?? `${c.duration_ms} for ${least}`,
    );
  });
  const listed = [];
  for (let next = ''; next !== null;) {
    const page = await n1.json(`/api/channels/mara/clips${next && `?after=${next}`}`);
    listed.push(...page.clips.map((c) => c.clip));
    ({ next } = page);
  }
  assert.deepEqual(listed.sort(), made.map((c) => c.clip).sort());
  for (const wrong of [
    { seconds: 4 },
    { seconds: 61 },
    { title: ' ' },
    { title: 'é'.repeat(101) },
    { from_ms: 9000, to_ms: 1 },
    { to_ms: 9000 },
  ])
    assert.equal((await clip(wrong)).status, 400);
  assert.equal((await clip({ from_ms: 900_000, to_ms: 910_000 })).error, 'range');
  assert.equal((await mara.ask('POST', `/broadcasts/${broadcast}/export`)).error, 'live');
  await encoder.stop();
  const all = await pictures(n1.http + (await recording(n1, 'mara')).of('source'));

  const one = await clip({ broadcast, from_ms: 20_500, to_ms: 27_000 });
  const html = String(await until('the page', () => bytesOf(n2, one.page)));
  for (const text of [
    'og:title" content="The &quot;cat&quot; &lt;b&gt;',
    `og:image" content="${n2.http}${one.thumbnail}`,
    `og:video" content="${n2.http}${one.download}`,
  ])
    assert.ok(html.includes(text), text);
  assert.match(
    (await n2.json(`/api/oembed?url=${n2.http}${one.page}`)).html,
    new RegExp(`/embed/mara/clip-${one.clip}`),
  );
  assert.equal((await probe(n2.http + one.thumbnail)).video.height, 108);
  assert.deepEqual(await pictures(n3.http + one.download), all.slice(20 * FPS, 28 * FPS));
  assert.deepEqual(await pictures(n3.http + one.playlist), all.slice(20 * FPS, 28 * FPS));
  const [file, hls] = [await probe(n3.http + one.download), await probe(n3.http + one.playlist)];
  const lead = ({ video, audio }) => audio.times.at(-1) - video.times.at(-1);
  assert.equal(file.video.times[0], 0);
  assert.ok(Math.abs(lead(file) - lead(hls)) < 0.011, `${lead(file)} ${lead(hls)}`);
  assert.ok(
    (await Promise.all(made.slice(0, 12).map((c) => bytesOf(n2, c.download)))).every(
      (bytes) => bytes.indexOf('moov') < 40,
    ),
  );

  assert.equal((await bea.api('DELETE', `/api/me/clips/mara/${one.clip}`)).status, 403);
  assert.equal((await mara.ask('DELETE', `/clips/${one.clip}`, undefined, bea)).status, 403);
  assert.equal((await teo.api('DELETE', `/api/me/clips/mara/${one.clip}`)).status, 200);
  for (const path of [one.page, one.playlist, one.thumbnail, one.download])
    assert.equal(await statusOf(n1, path), 404);
  await room.owner.must('ban', { user: 'teo' });
  assert.equal((await clip({ broadcast })).error, 'banned');
  await mara.must('PUT', '/storage', { clips: false });
  assert.equal((await clip({ broadcast }, bea)).error, 'no_clips');
});

test('an export spans a reconnect with another size, and is sent in ranges over both versions of HTTP', async () => {
  const yuki = await studio(cluster, 'yuki');
  const first = stream(n1, yuki.key, 60, { burst: 10 });
  await yuki.live(10);
  for (const slip of [{ brodcast: 'a' }, { broadcast: '' }, { broadcast: null }])
    assert.equal((await yuki.ask('POST', '/cut', { seconds: 4, ...slip })).status, 400);
  for (const slip of ['1:30', '30000'])
    await assert.rejects(cluster.cli('broadcast', 'cut', 'yuki', 'live', slip), /RANGE/);
  await assert.rejects(cluster.cli('broadcast', 'quota', 'yuki', '50'), /add a unit/);
  first.kill();
  const one = await yuki.record(20, { size: '256x144', rate: 30 });
  const path = await yuki.exported(one.broadcast);
  const { video, audio } = await probe(n1.http + path);
  const length = (await segments(n1, one.playlist)).at(-1).to;
  assert.ok(
    length >= 30 &&
      Math.abs(video.times.length / FPS - length) < 0.2 &&
      Math.abs(audio.duration - length) < 0.4,
    `${video.times.length} ${audio.duration} ${length}`,
  );
  const whole = await bytesOf(n2, path);
  assert.equal((await yuki.must('GET', `/broadcasts/${one.broadcast}/export`)).bytes, whole.length);
  for (const [version, origin] of [
    ['--http1.1', n3.http],
    ['--http2-prior-knowledge', n3.inner],
  ]) {
    const get = (...args) => run('curl', '-sS', version, ...args, ...curlTarget(origin + path));
    assert.ok(whole.equals(await get()));
    for (const [from, to] of [
      [0, 0],
      [100, 300_000],
      [whole.length - 5, whole.length],
    ])
      assert.ok(whole.subarray(from, to + 1).equals(await get('-r', `${from}-${to}`)));
    const [, tag] = /etag: (.*)\r/i.exec(await get('-I'));
    assert.match(String(await get('-iH', `If-None-Match: ${tag}`)), /^\S+ 304/);
    assert.match(String(await get('-ir', `${whole.length}-`)), /^\S+ 416/);
    await assert.rejects(get('--max-filesize', '10')); // leaves in the middle
  }
  await cluster.cli('broadcast', 'cut', 'yuki', one.broadcast, '0-1:00:00');
  await yuki.must('POST', `/broadcasts/${one.broadcast}/export`);
  assert.equal(
    await until(
      'the refusal',
      async () => (await yuki.must('GET', `/broadcasts/${one.broadcast}/export`)).error,
    ),
    'no video is left',
  );
});
