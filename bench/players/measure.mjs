// Each player gets the master playlist, and must decode pictures and sound. The status is 1 if one does not.
import { execFile } from 'node:child_process';
import { chmodSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { FULL_CHROMIUM, launch, playerState } from '../../tests/e2e/lib/browser.mjs';
import { top, until } from '../../tests/e2e/lib/cluster.mjs';
import { mediaPlaylist } from '../../tests/e2e/lib/hls.mjs';
import { replay } from '../../tests/e2e/lib/replay.mjs';
import { stops, withCluster, words } from '../lib/run.mjs';

const FRAMES = 45;
const NOBODY = 65534; // VLC refuses to run as root
const IN_BROWSER = {
  hls_js: [
    'clients/web/node_modules/hls.js/dist/hls.min.js',
    'const p = new Hls(); p.loadSource(url); p.attachMedia(video)',
  ],
  shaka: [
    'tests/e2e/node_modules/shaka-player/dist/shaka-player.compiled.js',
    'const p = new shaka.Player(); p.attach(video).then(() => p.load(url))',
  ],
  video_js: ['tests/e2e/node_modules/video.js/dist/video.min.js', 'videojs(video).src(url)'],
};
/** They write what they play into a file. */
const PROGRAMS = {
  mpv: (url, file) =>
    `mpv --no-config --ytdl=no --frames=${2 * FRAMES} --ovc=mpeg4 --oac=aac --o=${file} ${url}`,
  vlc: (url, file) =>
    `cvlc --no-metadata-network-access --run-time=8 --sout=#transcode{vcodec=mp4v,fps=15,acodec=mp4a}:std{access=file,mux=ts,dst=${file}} ${url} vlc://quit`,
  streamlink: (url, file) =>
    `streamlink --hls-duration 20 --ffmpeg-fout matroska -o ${file} ${url} best`,
};

const dir = mkdtempSync(join(tmpdir(), 'weir-players-'));
chmodSync(dir, 0o777);
stops.push(() => rmSync(dir, { recursive: true }));
function run(line) {
  const [program, ...args] = words(line);
  return promisify(execFile)(program, args, {
    timeout: 40_000,
    cwd: dir,
    env: { PATH: '/usr/bin', HOME: dir },
    uid: process.getuid() || NOBODY,
  });
}

async function inProgram(line, url, file) {
  await run(line(url, file));
  const { streams } = JSON.parse(
    (await run(`ffprobe -count_frames -show_streams -of json ${file}`)).stdout,
  );
  for (const type of ['video', 'audio']) {
    if (!streams.some((s) => s.codec_type === type && s.nb_read_frames >= FRAMES))
      throw new Error(`too little ${type}`);
  }
}

async function inBrowser(browser, [script, begin], url) {
  const page = await browser.newPage({ bypassCSP: true });
  try {
    await page.goto(new URL('/robots', url).href);
    await page.setContent('<video id="video" autoplay></video>');
    await page.addScriptTag({
      content: `${readFileSync(join(top, script), 'utf8')}\n{ const url = ${JSON.stringify(url)}; ${begin} }`,
    });
    await until(
      'pictures and sound',
      async () =>
        (await playerState(page)).frames > FRAMES &&
        page.evaluate(() => document.querySelector('video').webkitAudioDecodedByteCount),
      25_000,
    );
  } finally {
    await page.close();
  }
}

await withCluster('media.ladder = 90p audio', async (cluster) => {
  const browser = await launch(FULL_CHROMIUM);
  stops.push(() => browser.close());
  for (const name of ['hevc', 'av1_opus', 'multitrack']) {
    const channel = await cluster.channel(name.padEnd(6, '_').slice(0, 6));
    const encoder = replay(name, cluster.nodes[0], channel.key);
    const url = `${cluster.nodes[1].http}/hls/${channel.name}/master.m3u8`;
    await until(
      'three segments',
      async () =>
        (await mediaPlaylist(cluster.nodes[1], `/hls/${channel.name}/source.m3u8`)).uris.length >=
        3,
    );
    const report = (player, playing) =>
      playing
        .then(
          () => 'plays',
          (e) => ((process.exitCode = 1), `fails: ${e.message.slice(-600)}`),
        )
        .then((result) => console.log(`players.${name}.${player} ${result}`));
    await Promise.all([
      ...Object.entries(IN_BROWSER).map(([player, how]) =>
        report(player, inBrowser(browser, how, url)),
      ),
      ...Object.entries(PROGRAMS).map(([player, line]) =>
        report(player, inProgram(line, url, `${name}-${player}.mkv`)),
      ),
    ]);
    await encoder.stop();
  }
});
