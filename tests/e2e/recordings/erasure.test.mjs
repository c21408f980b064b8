// After cuts, deletions and retention, samples of the video are in no raw file and no response, also with kills and empty disks.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { probe, recording, workerOf } from '../lib/media.mjs';
import {
  bytesOf,
  erased,
  filesIn,
  FPS,
  kept,
  sampleOf,
  samples,
  segments,
  SMALL,
  statusOf,
  stored,
  studio,
  wipe,
} from '../lib/recording.mjs';
import { account } from '../lib/room.mjs';

let cluster, n1, n2, n3;
before(async () => {
  cluster = await Cluster.start(`${SMALL}media.rung_height = 72`);
  [n1, n2, n3] = cluster.nodes;
});
after(() => cluster.stop());

const within = (from, to) => (s) => s.from > from - 0.1 && s.to < to + 0.1;
const not = (is) => (s) => !is(s);
const isVideo = (s) => s.path.endsWith('.m4s');
const filesOf = (id) => filesIn(cluster.dir).filter((file) => file.includes(id));

test('a cut, a deletion and the deletion of the last clip erase their bytes, and only those', async () => {
  const mara = await studio(cluster, 'mara');
  const one = await mara.recordWithPictures(40);
  const { broadcast } = one;
  const clip = (from, to) =>
    mara.must('POST', '/clips', { broadcast, title: 'a', from_ms: from * 1000, to_ms: to * 1000 });
  const [around, inside, behind] = [await clip(4, 22), await clip(10, 16), await clip(12, 24)];
  const file = await mara.exported(broadcast);
  const all = await samples(n2, one);
  const index = await sampleOf(n3, file, 'stsz');
  const poster = await sampleOf(n1, behind.thumbnail);
  const isCut = within(8, 16);
  const cut = [...all.filter(isCut), await sampleOf(n1, inside.download), poster];
  assert.deepEqual(
    ['/source/', '/72p/', '.jpg'].filter(
      (kind) => !stored(cluster.dir, cut).some((path) => path.includes(kind)),
    ),
    [],
  );
  assert.equal(stored(cluster.dir, [index]).length, 1);
  assert.equal(
    (await mara.ask('POST', '/cut', { broadcast, seconds: 5 }, await account(cluster, 'teo')))
      .status,
    403,
  );

  await n3.kill();
  const answer = await mara.must('POST', '/cut', { broadcast, from_ms: 9000, to_ms: 15_000 });
  assert.deepEqual(answer.cuts, [{ from_ms: 8000, to_ms: 16_000 }]);
  for (const path of [...cut.map((s) => s.path), one.playlist, one.thumbnail, file])
    assert.ok(
      answer.purge.some((p) => path.startsWith(p.replace('*', ''))),
      path,
    );
  assert.equal(await statusOf(n1, cut[0].path), 410);
  n3.start();
  assert.equal(
    await until(
      'an answer',
      async () =>
        [await statusOf(n3, cut[0].path)].find((status) => status !== 502 && status !== 503),
      60_000,
      1,
    ),
    410,
  );
  await erased(
    cluster,
    [...cut, index],
    [
      around.download,
      behind.download,
      one.thumbnail,
      cut[0].path.replace(/seg-(\d+)/, 'part-$1.2'),
    ],
  );
  assert.deepEqual(
    (await segments(n2, one.playlist)).filter((s) => s.isGap !== isCut(s)),
    [],
  );
  assert.deepEqual(
    (await n2.json('/api/channels/mara/clips')).clips.map((c) => [c.from_ms, c.duration_ms]),
    [
      [16_000, 8000],
      [4000, 10_000],
    ],
  );
  await mara.exported(broadcast);
  await wipe(cluster, n2);
  await wipe(cluster, n1);
  await erased(cluster, cut, [file]);
  await kept(cluster, all.filter(not(isCut)));
  assert.equal((await probe(n1.http + file)).video.times.length, 32 * FPS);

  const isClipped = (s) => within(4, 24)(s) && isVideo(s) && !isCut(s);
  const newIndex = await sampleOf(n3, file, 'stsz');
  await n2.kill();
  assert.deepEqual((await mara.must('DELETE', `/broadcasts/${broadcast}`)).purge, answer.purge);
  n2.start();
  await erased(cluster, [...all.filter(not(isClipped)), newIndex], [one.thumbnail]);
  await wipe(cluster, n1);
  await kept(cluster, all.filter(isClipped));
  assert.equal((await probe(n3.http + around.download)).video.times.length, 10 * FPS);
  assert.equal(
    (await probe(n1.http + behind.playlist.replace('master', 'source'))).video.times.length,
    8 * FPS,
  );
  assert.deepEqual(
    [
      await statusOf(n1, one.playlist),
      await statusOf(n1, around.thumbnail),
      await statusOf(n1, around.page),
    ],
    [404, 200, 200],
  );

  await mara.must('DELETE', `/clips/${around.clip}`);
  await erased(cluster, all.filter(within(0, 16)));
  await cluster.admin('DELETE', '/api/admin/users/mara', { channels: true });
  await erased(cluster, all, [behind.download]);
  await until('no folder', () => filesOf(broadcast).length === 0);
  await cluster.cli('replay', '--verify');
});

test('a live cut takes the growing segment and files of a dead worker, and the broadcast goes on', async (t) => {
  const yuki = await studio(cluster, 'yuki');
  const encoder = await yuki.streamWithPictures(90, 16);
  t.after(() => encoder.kill());
  const one = await yuki.live(21);
  const all = await samples(n2, one);
  const thumbnail = await sampleOf(n3, '/hls/yuki/thumb.jpg');
  const { pid, epoch } = workerOf(cluster, 'yuki');
  const home = cluster.away ? cluster.fronts[2] : n3;
  const upload = (name, body) =>
    home.fetch(`/internal/store/${one.broadcast}/${name}`, {
      method: 'PUT',
      headers: { 'X-Weir-Secret': cluster.secret },
      body,
    });
  const ninth = await bytesOf(n1, all[9].path);
  assert.equal((await upload(`source-${epoch - 1}-9.m4s`, ninth)).status, 204); // as from a worker that could not commit it
  const { duration_ms: length } = await yuki.timeline(one.broadcast);
  process.kill(pid, 'SIGKILL');
  await cluster.cli('broadcast', 'cut', 'yuki', 'live', String(Math.ceil(length / 1000) - 7));
  await until('a live window behind the cut', async () => {
    const text = String(await bytesOf(n2, '/hls/yuki/source.m3u8'));
    return !text.includes('#EXT-X-GAP') && 2000 * /MEDIA-SEQUENCE:(\d+)/.exec(text)[1] >= length;
  });
  await until('video after the cut', async () => {
    const { duration_ms, cuts } = await yuki.timeline(one.broadcast);
    return duration_ms > cuts[0].to_ms + 2500;
  });
  const [{ from_ms, to_ms }] = (await yuki.timeline(one.broadcast)).cuts;
  assert.ok(from_ms < 16_000 && to_ms >= length + 1000, `${from_ms} ${to_ms} ${length}`);
  const isCut = within(from_ms / 1000, to_ms / 1000);
  await erased(cluster, [...all.filter(isCut), thumbnail]);
  await upload(`source-${epoch}-9.m4s`, ninth); // a late repair
  await erased(cluster, all.filter(isCut));
  const numbers = () =>
    filesOf(one.broadcast).map((file) => Number(/-\d+-(\d+)\./.exec(file)?.[1]));
  await until(
    'no file of the range',
    () => !numbers().some((msn) => isCut({ from: 2 * msn, to: 2 * msn + 2 })),
  );
  await encoder.stop();
  const ended = await recording(n1, 'yuki');
  await kept(cluster, [...all.filter(not(isCut)), ...(await samples(n1, ended))]);
  const { video, audio } = await probe(n2.http + (await yuki.exported(one.broadcast)));
  assert.ok(
    Math.abs(video.duration * 1000 - (ended.duration_ms - to_ms + from_ms)) < 100,
    video.duration,
  );
  assert.ok(Math.abs(video.duration - audio.duration) < 0.4, audio.duration);
});

test('limits and quotas delete the oldest recordings of their channel only', async () => {
  const [bea, otto] = [await studio(cluster, 'bea'), await studio(cluster, 'otto')];
  const fast = { rate: 30 };
  const [other, first, second, third] = [
    await otto.record(6, fast),
    await bea.record(28, fast),
    await bea.record(28, fast),
    await bea.record(22, fast),
  ];
  const [a, b, c, d] = await Promise.all(
    [first, second, third, other].map((one) => samples(n1, one)),
  );
  const since = Date.now();
  assert.equal((await bea.ask('PUT', '/storage', { quota_mib: 99 })).status, 403);
  await n3.kill();
  assert.equal(
    (await bea.must('PUT', '/storage', { retain_mib: 2, retain_days: 1 })).retain_mib,
    2,
  );
  await until('retention', async () => (await statusOf(n1, first.playlist)) === 404);
  n3.start();
  await erased(cluster, a);
  await kept(cluster, b);
  assert.match(await cluster.cli('broadcast', 'quota', 'bea', '1M'), /quota is 1 MiB/);
  await erased(cluster, b);
  await kept(cluster, [...c, ...d]);
  const { bytes } = await bea.must('GET', '/storage');
  const onDisk = new Map(
    filesOf(third.broadcast)
      .filter((file) => file.endsWith('.m4s'))
      .map((file) => [file.split('/').at(-1), readFileSync(file).length]),
  );
  assert.ok(Math.abs(bytes / [...onDisk.values()].reduce((x, y) => x + y) - 1) < 0.1, `${bytes}`);
  const whole = { broadcast: third.broadcast, title: 'a', seconds: 22 };
  assert.equal((await bea.ask('POST', '/clips', whole)).status, 201);
  assert.equal((await bea.ask('POST', '/clips', whole)).status, 201, 'shared segments count once');
  const { removals } = await cluster.admin('GET', `/api/admin/purges?since_ms=${since}`);
  assert.deepEqual(
    removals.map((r) => r.purge[0]),
    [first, second].map((one) => `/hls/bea/${one.broadcast}*`),
  );
  const { broadcast } = await bea.record(22, fast);
  assert.equal((await bea.ask('POST', '/clips', { ...whole, broadcast })).error, 'quota');
});
