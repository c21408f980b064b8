// Three nodes get hours of small video as fast as they take it. Then 720p continues the broadcast in real time.
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { FULL_CHROMIUM, launch } from '../../tests/e2e/lib/browser.mjs';
import { sleep, until } from '../../tests/e2e/lib/cluster.mjs';
import { account } from '../../tests/e2e/lib/room.mjs';
import { start, withCluster } from '../lib/run.mjs';

const SECONDS = Number(process.argv[2] ?? 12) * 3600;
const AHEAD_S = 20;
const SMALL = [
  '-f',
  'lavfi',
  '-i',
  'testsrc2=size=160x90:rate=10',
  '-f',
  'lavfi',
  '-i',
  'sine=r=16000',
  '-g',
  '20',
  '-b:v',
  '30k',
  '-b:a',
  '8k',
];
const LARGE = [
  '-f',
  'lavfi',
  '-i',
  'testsrc2=size=1280x720:rate=30',
  '-f',
  'lavfi',
  '-i',
  'sine=r=16000',
  '-g',
  '60',
  '-b:v',
  '3M',
];

function report(what, times) {
  const sorted = [...times].sort((a, b) => a - b).map(Math.round);
  console.log(
    `${what}: median ${sorted[sorted.length >> 1]} ms, longest ${sorted.at(-1)} ms of ${sorted.length}`,
  );
}

async function timed(work) {
  const began = performance.now();
  await work();
  return performance.now() - began;
}

async function each(items, work) {
  const results = [];
  for (const item of items) results.push(await work(item));
  return results;
}

function encode(file, input) {
  execFileSync('ffmpeg', [
    '-v',
    'error',
    ...input,
    '-t',
    '16',
    '-c:v',
    'libx264',
    '-preset',
    'ultrafast',
    '-pix_fmt',
    'yuv420p',
    '-c:a',
    'aac',
    file,
  ]);
  return file;
}

/** Never more than AHEAD_S before the cluster, which would drop video otherwise. */
async function fill(cluster, url) {
  const long = join(cluster.dir, 'long.flv');
  execFileSync('ffmpeg', [
    '-v',
    'error',
    '-stream_loop',
    '-1',
    '-i',
    encode(join(cluster.dir, 'small.mp4'), SMALL),
    '-t',
    String(SECONDS + 2 * AHEAD_S),
    '-c',
    'copy',
    long,
  ]);
  const flv = readFileSync(long);
  const encoder = start(
    'ffmpeg',
    ['-v', 'error', '-f', 'flv', '-i', '-', '-c', 'copy', '-flush_packets', '1', '-f', 'flv', url],
    { stdio: ['pipe', 'ignore', 'inherit'] },
  );
  for (let sent = 0, at = 13, done = 0; done < SECONDS; await sleep(10)) {
    while (
      at < flv.length &&
      flv.readUIntBE(at + 4, 3) + flv[at + 7] * 2 ** 24 <= (done + AHEAD_S) * 1000
    )
      at += 15 + flv.readUIntBE(at + 1, 3);
    encoder.stdin.write(flv.subarray(sent, (sent = at)));
    done =
      2 *
      (/HINT.*part-(\d+)/.exec(
        await (await fetch(`${cluster.nodes[0].http}/hls/mara/source.m3u8`)).text(),
      )?.[1] ?? 0);
  }
  encoder.kill('SIGKILL');
}

/** Time from the release of the bar to the first picture of that place. */
const seek = (page, to) =>
  page
    .evaluate(
      (at) =>
        new Promise((done) => {
          const [bar, video, began] = [
            document.querySelector('.seek input'),
            document.querySelector('video'),
            performance.now(),
          ];
          bar.value = at;
          bar.dispatchEvent(new Event('change'));
          const look = (_, frame) =>
            Math.abs(frame.mediaTime - at) < 3
              ? done(performance.now() - began)
              : video.requestVideoFrameCallback(look);
          video.requestVideoFrameCallback(look);
        }),
      to,
    )
    .then(async (ms) => {
      await sleep(1500);
      return ms;
    });

async function watch(cluster) {
  const browser = await launch(FULL_CHROMIUM);
  const page = await browser.newPage();
  const fromLive = async ([node, to]) => {
    await page.goto(`${node.http}/mara`);
    await page.locator('.water').waitFor({ state: 'attached' });
    await sleep(2000);
    return seek(page, to);
  };
  report(
    'seek from live, first viewer of a node',
    await each(
      cluster.nodes.map((n, i) => [n, (SECONDS * (i + 1)) / 4]),
      fromLive,
    ),
  );
  report(
    'seek from live, into 720p',
    await each(
      [46, 49, 52].map((s) => [cluster.nodes[0], SECONDS + s]),
      fromLive,
    ),
  );
  const sizes = [];
  page.on('requestfinished', async (r) => {
    if (/vod.*m3u8/.test(r.url())) sizes.push(await r.sizes());
  });
  const traffic = (what) => {
    const all = sizes.splice(0);
    const kb = (of) => (all.reduce((sum, s) => sum + s[of], 0) / 1000).toFixed(1);
    console.log(
      `playlists ${what}: ${all.length} answers, ${kb('responseBodySize')} KB and ${kb('responseHeadersSize')} KB of headers`,
    );
  };
  await fromLive([cluster.nodes[1], SECONDS / 3]);
  traffic('of the first seek');
  await sleep(60_000);
  traffic('of the next minute');
  report(
    'further seeks',
    await each([0.9, 0.01, 0.5, 0.7, 0.2, 0.99, 0.4], (part) => seek(page, SECONDS * part)),
  );
  await browser.close();
}

async function edit(cluster, broadcast) {
  const fan = await account(cluster, 'fan');
  const clip = (i) =>
    timed(async () => {
      const answer = await fan.api('POST', '/api/channels/mara/clips', {
        title: 'a',
        from_ms: i * SECONDS * 9,
        to_ms: i * SECONDS * 9 + 60_000,
      });
      if (answer.status !== 201) throw new Error(await answer.text());
      await answer.json();
    });
  const hundred = [...Array(100).keys()];
  await Promise.all(hundred.map(() => cluster.nodes[0].json('/api/site'))); // opens the connections
  report('one clip', await each(hundred.slice(0, 20), clip));
  report('100 clips at once', await Promise.all(hundred.map(clip)));
  const everywhere = (is) =>
    Promise.all(cluster.nodes.map((n) => until('all nodes', () => is(n), 600_000, 5)));
  for (const [from, to] of [
    [100, 130],
    [SECONDS / 2, SECONDS],
  ]) {
    const hidden = await timed(async () => {
      await cluster.admin('POST', '/api/channels/mara/cut', {
        from_ms: from * 1000,
        to_ms: to * 1000,
      });
      await everywhere(
        async (n) =>
          (
            await fetch(`${n.http}/hls/mara/${broadcast}/source/seg-${to / 2 - 5}.m4s`, {
              method: 'HEAD',
            })
          ).status === 410,
      );
    });
    const erased = await timed(() =>
      everywhere(async (n) => {
        await sleep(50);
        return /^weir_erasure_pending 0/m.test(
          await (
            await fetch(`${n.http}/metrics`, { headers: { 'X-Weir-Secret': cluster.secret } })
          ).text(),
        );
      }),
    );
    console.log(
      `cut of ${to - from} s: refused by all nodes after ${Math.round(hidden)} ms, erased ${Math.round(erased)} ms later`,
    );
  }
}

await withCluster('media.rung_height = 0\nlog.segment_mib = 64', async (cluster) => {
  const [node] = cluster.nodes;
  const url = `${node.rtmp}/${(await cluster.channel('mara')).key}`;
  const large = encode(join(cluster.dir, 'large.mp4'), LARGE);
  console.log(`filled in ${Math.round((await timed(() => fill(cluster, url))) / 1000)} s`);
  const encoder = start('ffmpeg', [
    '-v',
    'error',
    '-re',
    '-stream_loop',
    '-1',
    '-i',
    large,
    '-c',
    'copy',
    '-f',
    'flv',
    url,
  ]);
  const [{ broadcast }] = (await node.json('/api/streams')).streams;
  const path = `/api/channels/mara/broadcasts/${broadcast}`;
  await until(
    '720p',
    async () => (await node.json(`${path}/timeline`)).duration_ms > (SECONDS + 60) * 1000,
    120_000,
    1000,
  );
  await watch(cluster);
  await edit(cluster, broadcast);
  encoder.kill('SIGTERM');
  await once(encoder, 'exit');
  await until('the end', () => cluster.admin('POST', `${path}/export`));
  const ms = await timed(() =>
    until(
      'the export',
      async () => (await cluster.admin('GET', `${path}/export`)).download,
      600_000,
    ),
  );
  const length = execFileSync('ffprobe', [
    '-v',
    'error',
    '-show_entries',
    'format=duration',
    '-of',
    'csv=p=0',
    `${node.http}/hls/mara/${broadcast}/video.mp4`,
  ]);
  console.log(`export of ${Math.round(Number(length))} s: ${Math.round(ms / 1000)} s`);
});
