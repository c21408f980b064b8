// An encoder: ffmpeg with a test video.
import { Child } from './child.mjs';
import { sleep } from './cluster.mjs';

const picture = (source) => [
  '-re',
  '-f',
  'lavfi',
  '-i',
  source,
  '-re',
  '-f',
  'lavfi',
  '-i',
  'sine=frequency=330:sample_rate=48000',
];
const CODEC = [
  '-c:v',
  'libx264',
  '-preset',
  'ultrafast',
  '-tune',
  'zerolatency',
  '-b:v',
  '800k',
  '-g',
  '30',
  '-keyint_min',
  '30',
  '-sc_threshold',
  '0',
  '-pix_fmt',
  'yuv420p',
  '-c:a',
  'aac',
  '-b:a',
  '64k',
  '-flush_packets',
  '1',
  '-f',
  'flv',
];

/** Streams once; `source` is a picture of ffmpeg's lavfi. `done` resolves with the exit code and ffmpeg's output. */
export function publish(url, seconds, source = 'testsrc2=size=640x360:rate=30') {
  const length = seconds ? ['-t', String(seconds)] : [];
  const child = new Child(
    'ffmpeg',
    [
      '-hide_banner',
      '-loglevel',
      'info',
      '-nostats',
      '-nostdin',
      ...picture(source),
      ...length,
      ...CODEC,
      url,
    ],
    { stdio: ['ignore', 'ignore', 'pipe'] },
  );
  const done = child.ended.then(({ code }) => ({ code, output: child.err }));
  return {
    done,
    async stop() {
      child.kill('SIGTERM');
      return done;
    },
  };
}

/** Streams without end to the first URL that accepts it. When its node dies, it uses the next one,
 * like an encoder with a fallback. */
export function publishAnywhere(urls, source) {
  let current;
  let stopped = false;
  const loop = (async () => {
    for (let i = 0; !stopped; i++) {
      current = publish(urls[i % urls.length], undefined, source);
      await current.done;
      await sleep(200);
    }
  })();
  return {
    async stop() {
      stopped = true;
      await current?.stop();
      await loop;
    },
  };
}
