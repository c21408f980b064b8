// The worker and then ffmpeg make the same ladder in real time. Weir's x264 preset is veryfast.
import { join } from 'node:path';
import { sleep, until } from '../../tests/e2e/lib/cluster.mjs';
import { liveReady } from '../../tests/e2e/lib/hls.mjs';
import { workerOf } from '../../tests/e2e/lib/media.mjs';
import { cpuSeconds, film, print, sendFilm, start, withCluster, words } from '../lib/run.mjs';

const seconds = Number(process.argv[2] ?? 16);
const KBITS = { 480: 1400, 360: 700, 160: 230 };

async function cores(pid) {
  await sleep(2000);
  const before = cpuSeconds(pid);
  await sleep(seconds * 1000);
  return (cpuSeconds(pid) - before) / seconds;
}

await withCluster('media.ladder = 480p 360p 160p', async (cluster) => {
  const { key } = await cluster.channel('river');
  const file = film(join(cluster.dir, 'film.mp4'), '1280x720', 30, '2500k');
  const encoder = sendFilm(file, `${cluster.nodes[0].rtmp}/${key}`);
  await until('the stream', () => liveReady(cluster.nodes[0], 'river'));
  const weir = await cores(workerOf(cluster, 'river').pid);
  encoder.kill();
  print('transcode.weir', weir, 'cores', 2);
  for (const preset of ['superfast', 'veryfast']) {
    const outputs = Object.entries(KBITS).flatMap(([height, kbits]) =>
      words(
        `-vf scale=-2:${height} -c:v libx264 -preset ${preset} -tune zerolatency -g 60 -b:v ${kbits}k -c:a copy -f null -`,
      ),
    );
    const peer = start('ffmpeg', [...words('-v error -re -stream_loop -1 -i'), file, ...outputs]);
    const used = await cores(peer.pid);
    peer.kill();
    print(`transcode.ffmpeg_${preset}`, used, 'cores', 2);
    print(`transcode.ratio_${preset}`, weir / used, 'x', 2);
  }
});
