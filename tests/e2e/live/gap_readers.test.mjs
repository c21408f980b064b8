// A recording has a gap from a full disk, and skipped numbers from a crash.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { inspect, launch, openAs } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { Disk } from '../lib/disk.mjs';
import { recording } from '../lib/media.mjs';
import { bytesOf, FPS, SMALL, stream, studio } from '../lib/recording.mjs';
import { Backup } from '../lib/restore.mjs';

const CONFIG = `${SMALL.replace('free_mib_min = 1', 'free_mib_min = 64')}media.ladder = none`;
let cluster, node, disk, encoder, mara, broadcast, timeline, keptMs;

async function recordWithGap() {
  encoder = stream(node, mara.key, 150, { burst: 5 });
  ({ broadcast } = await mara.live(4));
  const filler = join(disk.at, 'filler');
  execFileSync('fallocate', ['-l', '420M', filler]);
  await until('a gap', async () => (await mara.timeline(broadcast)).gaps.length > 0);
  rmSync(filler);
  await until('recorded video', async () => {
    timeline = await mara.timeline(broadcast);
    return timeline.duration_ms >= timeline.gaps.at(-1).to_ms + 2000;
  });
}

before(async () => {
  cluster = await Cluster.start(CONFIG, undefined, 1, {
    plain: 'one node',
    direct: 'it tests no address',
    prepare({ dir }) {
      disk = Disk.make(join(dir, 'disk'), join(dir, 'data/store'), 512);
    },
  });
  [node] = cluster.nodes;
  mara = await studio(cluster, 'mara');
  await recordWithGap();
  await node.kill();
  await encoder.kill();
  node.start();
  await until('the node', async () => (await fetch(`${node.http}/readyz`)).ok);
  await stream(node, mara.key, 6).done;
  await recording(node, 'mara');
  timeline = await mara.timeline(broadcast);
  keptMs = timeline.gaps.reduce((ms, gap) => ms - gap.to_ms + gap.from_ms, timeline.duration_ms);
});

after(async () => {
  await encoder?.kill();
  await cluster?.stop(() => disk.close());
});

async function assertHasKeptVideo(server, path) {
  const file = join(node.dir, 'video.mp4');
  writeFileSync(file, await bytesOf(server, path));
  const query = '-v error -count_frames -select_streams v -show_entries stream=nb_read_frames';
  const frames = Number(execFileSync('ffprobe', [...query.split(' '), '-of', 'csv=p=0', file]));
  assert.ok(Math.abs(frames - (keptMs * FPS) / 1000) < FPS / 2, `${frames} frames, ${keptMs} ms`);
}

test('the timeline has both reasons', () => {
  assert.deepEqual([...new Set(timeline.gaps.map(({ reason }) => reason))], ['no_space', 'lost']);
});

test('the lists of recordings show the gaps', async (t) => {
  assert.match(await cluster.cli('broadcast', 'list', 'mara'), / {2}gaps$/m);
  const browser = await launch();
  t.after(() => browser.close());
  await t.test('also in the web app', async (inner) => {
    const page = await openAs(inner, browser, node, mara.owner, '/-/go-live/mara/broadcasts');
    await page.getByText(/Has gaps · Not recorded: \d/).waitFor();
    await inspect(page, 'gaps');
  });
});

test('an export and its captions omit the gaps', async () => {
  await assertHasKeptVideo(node, await mara.exported(broadcast));
  const clock = (ms) => new Date(ms).toISOString().slice(11, 23);
  const cue = (ms, text) => `${clock(ms)} --> ${clock(ms + 500)}\n${text}\n\n`;
  const [{ from_ms: from, to_ms: to }] = timeline.gaps;
  const url = `${node.http}/api/channels/mara/broadcasts/${broadcast}/captions/en`;
  const headers = { authorization: `Bearer ${mara.owner.token}`, 'content-type': 'text/vtt' };
  const body = `WEBVTT\n\n${cue(from + 500, 'Inside')}${cue(to + 500, 'Behind')}`;
  assert.ok((await fetch(url, { method: 'PUT', headers, body })).ok);
  const file = await (await fetch(`${url}?times=export`, { headers })).text();
  assert.match(file, new RegExp(`^WEBVTT\n\n${clock(from + 500).slice(0, 8)}.*\nBehind\n\n$`));
});

test('repair misses nothing', async () => {
  const { offset_now: offset } = await cluster.admin('GET', '/internal/copies');
  await until('a complete scan', async () => {
    const copies = await cluster.admin('GET', `/internal/copies?offset=${offset}`);
    return copies.whole && copies.offset >= offset;
  });
});

test('a restore keeps the gaps, and a clip across them', async (t) => {
  const range = { broadcast, title: 'All', from_ms: 0, to_ms: timeline.duration_ms };
  const clip = await mara.must('POST', '/clips', range);
  const backup = await Backup.make(cluster, node.dir);
  await backup.pass();
  const site = await backup.restore({ nodes: 1 });
  t.after(() => site.stop());
  const [restored] = site.nodes;
  const { gaps, cuts } = await restored.json(`/api/channels/mara/broadcasts/${broadcast}/timeline`);
  assert.deepEqual({ gaps, cuts }, { gaps: timeline.gaps, cuts: [] });
  await assertHasKeptVideo(restored, clip.download);
});
