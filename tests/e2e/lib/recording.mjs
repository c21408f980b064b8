// Recordings for tests, and the search for their bytes on disks and in responses.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { Child } from './child.mjs';
import { until } from './cluster.mjs';
import { recording } from './media.mjs';
import { account } from './room.mjs';

export const SMALL = ['chat', 'lifecycle', 'ledger', 'accounts', 'meta', 'groups']
  .map((t) => `log.topic = ${t} partitions=1`)
  .concat('log.free_mib_min = 1', 'limits.request_ms_per_address = 0', 'chat.rate_ms = 0', '')
  .join('\n');
export const FPS = 15;
const SAMPLE_BYTES = 48;
let seed = 0;

/** Streams noise, so that no bytes occur twice. It is `rate` times as fast up to second `burst`, which `hurry` changes. It has B-frames. */
export function stream(node, key, seconds, { rate = 8, burst = seconds, size = '192x108' } = {}) {
  const file = join(node.cluster.dir, `${++seed}.flv`);
  execFileSync('ffmpeg', [
    '-v',
    'error',
    '-f',
    'lavfi',
    '-i',
    `testsrc2=size=${size}:rate=${FPS},noise=alls=60:allf=t:all_seed=${seed}`,
    '-f',
    'lavfi',
    '-i',
    `anoisesrc=r=22050:a=0.1:seed=${seed}`,
    '-t',
    String(seconds),
    '-c:v',
    'libx264',
    '-preset',
    'ultrafast',
    '-bf',
    '2',
    '-b:v',
    '200k',
    '-g',
    String(2 * FPS),
    '-sc_threshold',
    '0',
    '-pix_fmt',
    'yuv420p',
    '-c:a',
    'aac',
    '-aac_coder',
    'fast',
    '-b:a',
    '24k',
    file,
  ]);
  const flv = readFileSync(file);
  rmSync(file);
  const child = new Child(
    'ffmpeg',
    [
      '-v',
      'error',
      '-analyzeduration',
      '100k',
      '-f',
      'flv',
      '-i',
      '-',
      '-c',
      'copy',
      '-flush_packets',
      '1',
      '-f',
      'flv',
      `${node.rtmp}/${key}`,
    ],
    { stdio: ['pipe', 'ignore', 'pipe'] },
  );
  const { stdin } = child.process;
  let [at, due, last] = [13, 0, Date.now()];
  stdin.on('error', () => {}).write(flv.subarray(0, at));
  const timer = setInterval(() => {
    const passed = Date.now() - last;
    last += passed;
    due += Math.max(passed, Math.min(passed * rate, burst * 1000 - due));
    while (at < flv.length && flv.readUIntBE(at + 4, 3) <= due)
      stdin.write(flv.subarray(at, (at += 15 + flv.readUIntBE(at + 1, 3))));
    if (at >= flv.length) stdin.end();
  }, 30);
  const done = child.ended.then(() => clearInterval(timer));
  return {
    done,
    hurry: (to) => {
      burst = to;
    },
    stop: () => {
      at = flv.length;
      return done;
    },
    kill: (signal) => child.kill(signal),
  };
}

/** A channel whose owner can use the API, once the newest rules apply. */
export async function studio(cluster, name, owner) {
  if (!owner) {
    owner = await account(cluster, name);
    await cluster.create('/api/admin/channels', { name, owner: name });
  }
  const { stream_key: key } = await cluster.create(`/api/admin/channels/${name}/key`, {});
  const [node] = cluster.nodes;
  const ask = async (method, path, body, person = owner) => {
    const answer = await person.api(method, `/api/channels/${name}${path}`, body);
    return { status: answer.status, ...(await answer.json()) };
  };
  const must = (...request) =>
    until(request.join(' '), async () => {
      const answer = await ask(...request);
      return answer.status < 500 && answer;
    }).then((answer) => {
      assert.ok(answer.status < 300, answer.message);
      return answer;
    });
  const timeline = (id) => node.json(`/api/channels/${name}/broadcasts/${id}/timeline`);
  await must('PUT', '/storage', { clips: true });
  return {
    owner,
    key,
    ask,
    must,
    timeline,
    async record(seconds, options) {
      await stream(node, key, seconds, options).done;
      return recording(node, name);
    },
    /** A stream with a second thumbnail, at 10 s. Without a request, that would come at 60 s. */
    async streamWithPictures(seconds, burst = seconds) {
      const encoder = stream(node, key, seconds, { burst: 2 });
      await this.live(1);
      await until('a thumbnail', () => bytesOf(node, `/hls/${name}/thumb.jpg`));
      encoder.hurry(burst);
      return encoder;
    },
    async recordWithPictures(seconds) {
      const encoder = await this.streamWithPictures(seconds);
      await encoder.done;
      return recording(node, name);
    },
    /** Waits until the running broadcast is that long. */
    live: (seconds) =>
      until(`${seconds} s of video`, async () => {
        const [one] = (await node.json(`/api/channels/${name}/broadcasts`)).broadcasts;
        return one.live && (await timeline(one.broadcast)).duration_ms >= seconds * 1000 && one;
      }),
    async exported(id) {
      await must('POST', `/broadcasts/${id}/export`);
      return until(
        'the export',
        async () => (await ask('GET', `/broadcasts/${id}/export`)).download,
      );
    },
  };
}

export const bytesOf = async (node, path) =>
  Buffer.from(await (await node.get(path)).arrayBuffer());
export const statusOf = async (node, path) =>
  (await fetch(node.http + path, { method: 'HEAD' })).status;
const resolve = (uri, base) => new URL(uri, `http://x${base}`).pathname;

/** The stored segments of all renditions: { path, from, to, isGap }, with positions in seconds. */
export async function segments(node, master) {
  const all = [];
  const variants = String(await bytesOf(node, `${master}?omit=none`)).replace(
    /^#EXT-X-I-FRAME.*/gm,
    '',
  );
  for (const uri of variants.match(/[^\s"]+\.m3u8/g)) {
    const playlist = resolve(uri, master);
    let at = 0;
    for (const [, gap, length, name] of String(await bytesOf(node, playlist)).matchAll(
      /(#EXT-X-GAP\n)?#EXTINF:([\d.]+),\n(.+)/g,
    )) {
      all.push({
        path: resolve(name, playlist),
        from: at,
        to: (at += Number(length)),
        isGap: gap !== undefined,
      });
    }
  }
  return all;
}

/** Compressed data, which no other file shares, unlike headers. With `box`, the start of that table of an MP4 index. */
export async function sampleOf(node, path, box) {
  const whole = await bytesOf(node, path);
  let at = box ? whole.indexOf(box) : Math.floor(whole.length * 0.7);
  while (!box && at > 0 && new Set(whole.subarray(at, at + SAMPLE_BYTES)).size < 0.8 * SAMPLE_BYTES)
    at--;
  return { path, bytes: whole.subarray(at, at + SAMPLE_BYTES) };
}

/** Samples of all segments and preview pictures of a broadcast, with their times. */
export async function samples(node, { playlist }) {
  const all = (await segments(node, playlist)).filter((s) => !s.isGap && s.to - s.from > 0.4);
  const found = await Promise.all(
    all.map(async (s) => ({ ...s, ...(await sampleOf(node, s.path)) })),
  );
  for (const s of all.filter(({ path }) => path.includes('/source/'))) {
    const picture = await sampleOf(
      node,
      playlist.replace('vod/', '').replace('.m3u8', `/preview-${Math.ceil(s.from)}.jpg`),
    ).catch(() => undefined);
    if (picture && !found.some(({ bytes }) => bytes.equals(picture.bytes)))
      found.push({ ...s, ...picture });
  }
  return found;
}

/** A running node may remove a file or a folder at any moment. */
function unlessRemoved(read, otherwise) {
  try {
    return read();
  } catch (error) {
    if (error.code === 'ENOENT') return otherwise;
    throw error;
  }
}

export function filesIn(dir) {
  const entries = unlessRemoved(() => readdirSync(dir, { withFileTypes: true }), []);
  return entries.flatMap((e) => (e.isDirectory() ? filesIn(join(dir, e.name)) : join(dir, e.name)));
}

function storedInFile(file, wanted) {
  const content = unlessRemoved(() => readFileSync(file), '');
  return wanted.filter(({ bytes }) => content.includes(bytes)).map(({ path }) => path);
}

/** Paths of the samples that any file below the folder contains. */
export function stored(dir, wanted) {
  return [...new Set(filesIn(dir).flatMap((file) => storedInFile(file, wanted)))];
}

/** Waits until no raw file of the cluster has one of the samples, and no node sends one at its path or at `paths`. */
export async function erased(cluster, gone, paths = []) {
  assert.ok(gone.length > 0);
  const isInNoFile = async () => {
    for (const file of filesIn(cluster.dir)) {
      assert.deepEqual(storedInFile(file, gone), [], `${file} has a sample`);
      await setImmediate(); // the proxy of the bucket runs in this process, and must keep answering
    }
    return true;
  };
  await until('the erasure', isInNoFile, 120_000, 300);
  for (const node of cluster.nodes) {
    for (const path of [...gone.map((s) => s.path), ...paths]) {
      const content = await until(path, async () => {
        const answer = await fetch(node.http + path);
        return answer.status < 500 && Buffer.from(await answer.arrayBuffer());
      });
      assert.deepEqual(
        gone.filter(({ bytes }) => content.includes(bytes)).map((s) => s.path),
        [],
        `${node.name} ${path}`,
      );
    }
  }
}

/** Every node still sends these. */
export async function kept(cluster, some) {
  assert.ok(some.length > 0);
  for (const node of cluster.nodes) {
    for (const { path, bytes } of some)
      assert.ok(
        (await until(path, () => bytesOf(node, path))).includes(bytes),
        `${node.name} ${path}`,
      );
  }
}

/** Starts a node with an empty disk, and waits until it has its share again. */
export async function wipe(cluster, node) {
  await node.kill();
  rmSync(join(node.dir, 'data'), { recursive: true });
  node.start();
  await until('the node', () => node.healthy());
  await cluster.cli('cluster', 'balance', '--wait');
  const { offset_now: offset } = await cluster.admin(
    'GET',
    '/internal/copies',
    undefined,
    cluster.nodes.find((n) => n !== node),
  );
  await until('its media', async () => {
    const copies = await cluster.admin('GET', `/internal/copies?offset=${offset}`, undefined, node);
    return copies.whole && copies.offset >= offset;
  });
}
