// Small encoders that only copy a prepared file, and a line that loses packets.
import { Child } from './child.mjs';
import { ffmpeg, QUIET } from './whip/loss.mjs';

export { lossyRelay, pictures } from './whip/loss.mjs';

const H264_AAC = ['-c:v', 'libx264', '-preset', 'ultrafast', '-bf', '2', '-c:a', 'aac'];

/** Writes 4 s with a key frame every 0.5 s. */
export async function makeClip(path, codecs = H264_AAC) {
  await ffmpeg(
    '-f',
    'lavfi',
    '-i',
    'testsrc2=size=320x180:rate=30',
    '-f',
    'lavfi',
    '-i',
    'sine=sample_rate=48000',
    '-t',
    '4',
    '-g',
    '15',
    ...codecs,
    path,
  );
  return path;
}

/** Sends the file again and again. */
export function send(clip, url) {
  return new Child('ffmpeg', [
    ...QUIET,
    '-re',
    '-stream_loop',
    '-1',
    '-i',
    clip,
    '-c',
    'copy',
    '-f',
    url.startsWith('srt') ? 'mpegts' : 'flv',
    url,
  ]);
}
