// VLC, mpv and GStreamer. Their options only send all pictures and samples into two pipes, and keep
// them off the network.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, closeSync, mkdtempSync, openSync, rmSync } from 'node:fs';
import { Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { LOW_LINES } from './film.mjs';
import { SAMPLE_RATE } from './marks.mjs';
import { feed, pgmReader, soundReader, terminalReader, y4mReader } from './outputs.mjs';

const NOBODY = 65534; // VLC refuses to run as root
const [COLUMNS, ROWS] = [96, 4];
const words = (text) => text.split(/\s+/);

/**
 * `lowest` asks for the lowest quality. The pipes are `audio`, and `video`, which is also the
 * standard output.
 */
const PLAYERS = {
  VLC: {
    command: (url) =>
      words(`vlc --intf=dummy --no-lua --no-dbus --no-metadata-network-access --no-osd
        --play-and-exit --no-drop-late-frames --no-skip-frames
        --vout=yuv --yuv-file=video --yuv-chroma=I420 --aout=afile --audiofile-file=audio
        --no-audiofile-wav --audiofile-format=s16 --audiofile-channels=1 ${url}`),
    lowest: `--adaptive-maxheight=${LOW_LINES}`,
    reader: y4mReader,
  },
  mpv: {
    command: (url) =>
      words(`mpv --no-config --ytdl=no --quiet --framedrop=no --no-keepaspect
        --vo=tct --vo-tct-algo=plain --vo-tct-width=${COLUMNS} --vo-tct-height=${ROWS}
        --ao=pcm --ao-pcm-file=audio --ao-pcm-waveheader=no --audio-format=s16
        --audio-channels=mono ${url}`),
    lowest: '--hls-bitrate=min',
    reader(viewing) {
      let lines;
      const read = terminalReader(viewing, COLUMNS, ROWS, () => lines);
      return (bytes) => {
        lines = Number(/VO: \[tct\] \d+x(\d+)/.exec(bytes.toString('latin1'))?.[1] ?? lines);
        return read(bytes);
      };
    },
  },
  GStreamer: {
    command: (url) => [
      ...words(`gst-launch-1.0 --quiet playbin3 uri=${url}`),
      'video-sink=videoconvert ! video/x-raw,format=GRAY8 ! pnmenc ! fdsink sync=true',
      `audio-sink=audioconvert ! audio/x-raw,format=S16LE,channels=1,rate=${SAMPLE_RATE} ! ` +
        'filesink location=audio buffer-mode=unbuffered sync=true',
    ],
    lowest: 'connection-speed=1',
    reader: pgmReader,
  },
};

export const ON_DESKTOP = Object.keys(PLAYERS);

/** Returns a descriptor for writing. The reader gets all bytes until the last writer has closed. */
function makePipe(path, reader) {
  execFileSync('mkfifo', ['-m', '666', path]);
  const writer = openSync(path, 'r+');
  const stream = new Socket({ fd: openSync(path, 'r'), writable: false });
  feed(stream, reader);
  return { writer, drained: once(stream, 'close') };
}

function makeSharedFolder(prefix) {
  const dir = mkdtempSync(prefix);
  chmodSync(dir, 0o777);
  return dir;
}

/** Returns a function that starts a player, and resolves with the function that closes it. */
export function startDesktop(t) {
  const home = makeSharedFolder(join(tmpdir(), 'weir-players-')); // for their lists of plug-ins
  const children = [];
  t.after(() => {
    for (const child of children) child.kill('SIGKILL');
    rmSync(home, { recursive: true, force: true, maxRetries: 5 });
  });
  return async (viewing, url, wantsLowest) => {
    const { command, lowest, reader } = PLAYERS[viewing.player];
    const dir = makeSharedFolder(join(home, 'pipes-'));
    const video = makePipe(join(dir, 'video'), reader(viewing));
    const audio = makePipe(join(dir, 'audio'), soundReader(viewing));
    const [program, ...args] = command(url).concat(wantsLowest ? lowest : []);
    const child = spawn(program, args, {
      cwd: dir,
      env: { PATH: process.env.PATH, HOME: home },
      uid: process.getuid() || NOBODY,
      stdio: ['ignore', video.writer, 'pipe'],
    });
    children.push(child);
    let messages = '';
    child.stderr.on('data', (text) => (messages += text));
    child.on('close', async (code, signal) => {
      for (const { writer } of [video, audio]) closeSync(writer);
      await Promise.all([video.drained, audio.drained]);
      if (child.killed) return;
      if (code !== 0) viewing.errors.push(`status ${code ?? signal}: ${messages.slice(-300)}`);
      viewing.isOver = true;
    });
    await once(child, 'spawn');
    return () => child.kill('SIGKILL');
  };
}
