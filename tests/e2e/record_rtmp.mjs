// node record_rtmp.mjs FFMPEG: records what an FFmpeg of version 8 or later sends as Enhanced RTMP, into tests/golden/media.
// Debian's own is too old for that, so tests replay these bytes (lib/replay.mjs).
import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { promisify } from 'node:util';
import { Cluster } from './lib/cluster.mjs';
import { RECORDED_KEY, recordingPath, SECONDS } from './lib/replay.mjs';

const INPUTS =
  '-f lavfi -i testsrc2=size=320x180:rate=15 -f lavfi -i sine=330:sample_rate=48000 -f lavfi -i sine=880:sample_rate=48000';
const RECORDINGS = {
  hevc: '-map 0 -map 1 -c:v libx265 -x265-params scenecut=0:log-level=0 -c:a aac',
  av1_opus: '-map 0 -map 1 -c:v libaom-av1 -usage realtime -cpu-used 8 -c:a libopus',
  multitrack:
    '-map 0 -map 0 -map 1 -map 2 -c:v libx264 -sc_threshold 0 -s:v:1 160x90 -bf:v:1 0 -c:a aac',
};

const cluster = await Cluster.start('', undefined, 1);
const { key } = await cluster.channel('replay');
for (const [name, codecs] of Object.entries(RECORDINGS)) {
  let bytes = '';
  const server = createServer((encoder) => {
    encoder
      .on('data', (data) => {
        bytes += data.toString('latin1');
      })
      .on('error', () => {});
    encoder
      .pipe(connect(cluster.nodes[0].ports.rtmp, '127.0.0.1').on('error', () => {}))
      .pipe(encoder);
  });
  await new Promise((done) => server.listen(0, '127.0.0.1', done));
  await promisify(execFile)(process.argv[2], [
    ...`${INPUTS} ${codecs} -t ${SECONDS} -g 30 -b:v 50k -b:a 16k -f flv`.split(' '),
    `rtmp://127.0.0.1:${server.address().port}/live/${key}`,
  ]);
  await new Promise((done) => server.close(done));
  writeFileSync(recordingPath(name), bytes.replaceAll(key, RECORDED_KEY), 'latin1');
}
await cluster.stop();
