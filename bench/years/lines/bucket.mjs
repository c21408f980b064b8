// A backup of many live renditions, and its restore, with a bucket that takes 150 ms a request.
// Each rendition is a broadcast of its own, which needs the most requests.
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePorts, sleep, until, weir } from '../../../tests/e2e/lib/cluster.mjs';
import { CREDENTIALS, MemoryBucket } from '../../../tests/e2e/restore/memory_bucket.mjs';
import { film, print, range, start, stops, sum, withCluster, words } from '../../lib/run.mjs';

const RENDITIONS = 50;
const REQUEST_MS = 150;
const SEGMENT_S = 2;
const BESIDE_RESTORE_MS = 30_000; // another program's restore is stopped then
const MEDIA_MS_AT = 100; // in a manifest
const options = { env: { ...process.env, ...CREDENTIALS }, stdio: 'ignore', killSignal: 'SIGKILL' };

async function goLive(cluster) {
  const video = film(join(cluster.dir, 'film.flv'), '320x180', 15, '400k');
  const outputs = [];
  for (const i of range(RENDITIONS)) {
    const { key } = await cluster.channel(`stream${i}`);
    outputs.push(...words(`-c copy -f flv ${cluster.nodes[0].rtmp}/${key}`));
  }
  const encoder = start('ffmpeg', [...words('-v quiet -re -stream_loop -1 -i'), video, ...outputs]);
  const live = async () => (await cluster.nodes[0].json('/api/streams?limit=100')).streams.length;
  await until('all streams', async () => (await live()) === RENDITIONS);
  return encoder;
}

/** The time up to which the stored manifest has all media; 0: none. */
function mediaMs(bucket, folder) {
  const newest = bucket.keys(`${folder}/manifests/`).at(-1);
  return newest ? Number(bucket.objects.get(newest).readBigInt64LE(MEDIA_MS_AT)) : 0;
}

async function measureLag(cluster, bucket, programs, seconds) {
  const writers = programs.map(({ program, folder }) => {
    const args = ['backup', 'run', `${bucket.url}/${folder}`, '--media'];
    return start(program, [...args, '--config', cluster.nodes[0].config], options);
  });
  const encoder = await goLive(cluster);
  const began = Date.now();
  const lags = programs.map(() => 0);
  while (Date.now() < began + seconds * 1000) {
    programs.forEach(({ folder }, i) => {
      lags[i] = Math.max(lags[i], (Date.now() - Math.max(began, mediaMs(bucket, folder))) / 1000);
    });
    await sleep(200);
  }
  for (const child of [encoder, ...writers]) child.kill('SIGKILL');
  const copied = bucket.keys('own/media/').filter((key) => key.endsWith('.m4s')).length;
  if (copied < RENDITIONS * ((seconds - lags[0]) / SEGMENT_S - 1)) {
    throw new Error(`the backup lacks the load: ${copied} segments at a lag of ${lags[0]} s`);
  }
  programs.forEach(({ suffix }, i) => print(`years.media_lag_s${suffix}`, lags[i], 's', 1));
}

function countFiles(dir) {
  const entries = readdirSync(dir, { withFileTypes: true });
  return sum(entries, (entry) => (entry.isDirectory() ? countFiles(join(dir, entry.name)) : 1));
}

/** Counts the time of the whole command, with its records. */
async function measureRestore(cluster, bucket, { program, folder, suffix }) {
  const [peer, broker, http, rtmp] = (await freePorts(4)).map((port) => `127.0.0.1:${port}`);
  const dir = join(cluster.dir, folder);
  const config = join(dir, 'weir.conf');
  const line = `a id=1 peer=${peer} broker=${broker} http=${http} rtmp=${rtmp}`;
  mkdirSync(dir);
  writeFileSync(config, `node.data = ${join(dir, 'data')}\ncluster.node = ${line}\n`);
  const args = ['restore', `${bucket.url}/${folder}`, '--key', join(cluster.dir, 'backup.key')];
  const timeout = folder === 'own' ? undefined : BESIDE_RESTORE_MS;
  const began = Date.now();
  const code = await start(program, [...args, '--config', config], { ...options, timeout }).exited;
  const seconds = (Date.now() - began) / 1000;
  if (code !== 0 && !(timeout && code === null)) throw new Error(`the restore exits with ${code}`);
  print(`years.restore_files_s${suffix}`, countFiles(join(dir, 'data/store')) / seconds, 'files/s');
}

export default function bucketLines({ quick, beside }) {
  const programs = [{ program: weir, folder: 'own', suffix: '' }];
  if (beside) programs.push({ program: beside, folder: 'beside', suffix: '.beside' });
  const measure = async (cluster) => {
    const bucket = Object.assign(await MemoryBucket.start(), { delayMs: REQUEST_MS });
    stops.push(() => bucket.close());
    await cluster.cli('backup', 'keygen', join(cluster.dir, 'backup.key'));
    await measureLag(cluster, bucket, programs, quick ? 90 : 360);
    await cluster.nodes[0].kill();
    for (const program of programs) await measureRestore(cluster, bucket, program);
  };
  return withCluster('media.ladder = none', measure, 1);
}
