// Looks at the media of a cluster: workers, recordings, and what FFmpeg finds in them.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { promisify } from 'node:util';
import { until } from './cluster.mjs';
import { masterPlaylist } from './hls.mjs';
import { ffmpegInput } from './names.mjs';

const run = promisify(execFile);

/** The newest worker of a channel: { node, epoch, pid }. */
export function workerOf(cluster, channel) {
  const started = new RegExp(
    `transcode_started channel=${channel} epoch=(\\d+) worker_pid=(\\d+)`,
    'g',
  );
  return [...cluster.nodes, ...cluster.fronts]
    .flatMap((node) =>
      [...readFileSync(node.log, 'utf8').matchAll(started)].map(([, epoch, pid]) => ({
        node,
        epoch: Number(epoch),
        pid: Number(pid),
      })),
    )
    .sort((a, b) => a.epoch - b.epoch)
    .at(-1);
}

/** Waits until the live master playlist has exactly these variants. */
export function offers(node, channel, names) {
  return until(
    `the renditions of ${channel}`,
    async () => {
      assert.deepEqual(
        await masterPlaylist(node, `/hls/${channel}/master.m3u8`),
        names.map((name) => `${name}.m3u8`),
      );
      return true;
    },
    120_000,
  );
}

/** Waits for the end of the broadcast. `of(name)` is the path of a rendition's playlist. */
export async function recording(node, channel) {
  const one = await until(`the recording of ${channel}`, async () => {
    const { live, broadcasts } = await node.json(`/api/channels/${channel}/broadcasts`);
    return !live && broadcasts[0];
  });
  return { ...one, of: (name) => one.playlist.replace('.m3u8', `/${name}.m3u8`) };
}

/** Decodes all of it. For `video` and `audio`: FFmpeg's facts, with the `times` of all frames and `keys` of the key frames. */
export async function probe(url) {
  const { stdout, stderr } = await run(
    'ffprobe',
    [
      '-v',
      'error',
      '-show_streams',
      '-show_entries',
      'frame=media_type,pts_time,key_frame',
      '-of',
      'json',
      ...ffmpegInput(url),
    ],
    { maxBuffer: 1 << 28 },
  );
  assert.equal(stderr, '', url);
  const { streams, frames } = JSON.parse(stdout);
  return Object.fromEntries(
    streams.map((stream) => {
      const own = frames.filter((f) => f.media_type === stream.codec_type);
      const times = (some) => some.map((f) => Number(f.pts_time));
      return [
        stream.codec_type,
        { ...stream, times: times(own), keys: times(own.filter((f) => f.key_frame)) },
      ];
    }),
  );
}

/** The frequency of a sine in the second after `from`, to 10 Hz. */
export async function pitch(url, from = 1) {
  const { stdout: s } = await run(
    'ffmpeg',
    [
      '-v',
      'error',
      ...ffmpegInput(url),
      '-ss',
      String(from),
      '-t',
      '1',
      '-vn',
      '-ac',
      '1',
      '-f',
      's8',
      '-',
    ],
    { encoding: 'buffer' },
  );
  return Math.round(s.filter((x, i) => x > 127 && s[i + 1] <= 127).length / 10) * 10;
}
