// A browser watches the smallest rendition. Each minute, the newest segments of all are searched for the film's flashes and beeps.
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { FULL_CHROMIUM, launch } from '../../tests/e2e/lib/browser.mjs';
import { sleep, until } from '../../tests/e2e/lib/cluster.mjs';
import { liveReady, masterPlaylist, mediaPlaylist } from '../../tests/e2e/lib/hls.mjs';
import { workerOf } from '../../tests/e2e/lib/media.mjs';
import { startObs } from '../lib/obs.mjs';
import {
  cpuSeconds,
  film,
  print,
  residentMb,
  sendFilm,
  stops,
  withCluster,
  words,
} from '../lib/run.mjs';

const withObs = process.argv.includes('--obs');
const [minutes = 240, ladder = '480p 360p 160p'] = process.argv
  .slice(2)
  .filter((word) => word !== '--obs');

/** How much later the sound is, in ms. */
async function offset(node, playlist) {
  const { parsed, uris } = await mediaPlaylist(node, `/hls/river/${playlist}`);
  const files = await Promise.all(
    [parsed.segments[0].map.uri, uris.at(-1)].map(async (uri) =>
      Buffer.from(await (await node.get(`/hls/river/${uri}`)).arrayBuffer()),
    ),
  );
  const { stderr } = spawnSync(
    'nice',
    words(
      '-n 19 ffmpeg -threads 1 -i - -vf crop=iw/10:ih/10:0:0,blackdetect=d=0.3 -af silencedetect=n=-20dB:d=0.3 -f null -',
    ),
    { input: Buffer.concat(files), encoding: 'utf8' },
  );
  const apart = /silence_end: ([\d.]+)/.exec(stderr)?.[1] - /black_end:([\d.]+)/.exec(stderr)?.[1];
  return 1000 * (apart - Math.round(apart));
}

/** Runs in the page. `takeFreeze()` is the longest time without a new picture on the screen since its last call. */
function watchPictures() {
  const video = document.querySelector('video');
  let [last, longest] = [performance.now(), 0];
  const freeze = () => Math.max(longest, performance.now() - last);
  const shown = () => {
    [longest, last] = [freeze(), performance.now()];
    video.requestVideoFrameCallback(shown);
  };
  shown();
  window.takeFreeze = () => {
    const ms = freeze();
    longest = 0;
    return ms;
  };
}

await withCluster(`media.ladder = ${ladder}`, async (cluster) => {
  const [origin, edge] = cluster.nodes;
  const { key } = await cluster.channel('river');
  const file = film(
    join(cluster.dir, 'film.mp4'),
    ...(withObs ? ['640x360', 30, '1000k'] : ['1920x1080', 60, '6000k']),
  );
  if (withObs)
    await startObs(cluster.dir, origin.rtmp, key, {
      id: 'ffmpeg_source',
      settings: { local_file: file, looping: true },
    });
  else sendFilm(file, `${origin.rtmp}/${key}`);
  const browser = await launch(FULL_CHROMIUM);
  stops.push(() => browser.close());
  await until('the stream', () => liveReady(edge, 'river'));
  const page = await browser.newPage({ viewport: { width: 480, height: 400 } });
  await page.goto(`${edge.http}/river`);
  await page.locator('[role=menuitemradio]', { hasText: /^\d+p/ }).last().dispatchEvent('click');
  await sleep(10_000);
  await page.evaluate(watchPictures);
  const { pid } = workerOf(cluster, 'river');
  for (let minute = 1; minute <= minutes; minute++) {
    const cpu = cpuSeconds(pid);
    await sleep(60_000);
    print(`soak.${minute}.worker_cpu`, (cpuSeconds(pid) - cpu) / 60, 'cores', 2);
    print(`soak.${minute}.worker_memory`, residentMb(pid), 'MB');
    print(
      `soak.${minute}.node_memory`,
      Math.max(...cluster.nodes.map((n) => residentMb(n.process.pid))),
      'MB',
    );
    print(`soak.${minute}.longest_freeze`, await page.evaluate(() => window.takeFreeze()), 'ms');
    for (const playlist of (await masterPlaylist(edge, '/hls/river/master.m3u8')).filter(
      (uri) => uri !== 'audio.m3u8',
    )) {
      print(
        `soak.${minute}.${playlist.replace('.m3u8', '')}.sound_later`,
        await offset(edge, playlist),
        'ms',
      );
    }
  }
});
