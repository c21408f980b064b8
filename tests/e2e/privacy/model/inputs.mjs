// Each kind of input, with frames that carry a stamp in an SEI message. Weir stores the source's
// frames unchanged, so a search in a segment's bytes tells which video it has.
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import WebSocket from 'ws';
import { Child } from '../../lib/child.mjs';
import { WhipSender } from '../../lib/whip/senders.mjs';
import { Camera, footage, FRAME_RATE } from '../../pull/camera.mjs';

export const BLANK = 'blank';
const [IDR, SEI, SPS, PPS] = [5, 6, 7, 8];
const FLV_HEADER = Buffer.from('464c5601010000000900000000', 'hex');
const OPUS_SILENCE = Buffer.of(0xfc, 0xff, 0xfe);
const FRAME_MS = 1000 / FRAME_RATE;
const [firstFrame] = footage(0.1).frames;
const unitsOf = (type) => firstFrame.filter((unit) => (unit[0] & 31) === type);

export function stampsIn(bytes) {
  const found = bytes.toString('latin1').matchAll(/stamp-of-a-take:(\w+);/g);
  return [...new Set(Array.from(found, ([, stamp]) => stamp))];
}

/** The NAL units of a keyframe. */
function frameWith(stamp) {
  const text = Buffer.from(`stamp-of-a-take:${stamp};`);
  const userData = Buffer.of(SEI, 5, text.length, ...text, 0x80);
  return [...unitsOf(SPS), ...unitsOf(PPS), userData, ...unitsOf(IDR)];
}

function bigEndian(number, size) {
  const bytes = Buffer.alloc(size);
  bytes.writeUIntBE(number, 0, size);
  return bytes;
}

const withLength = (unit, size) => [...bigEndian(unit.length, size), ...unit];

function flvConfiguration() {
  const [[sps], [pps]] = [unitsOf(SPS), unitsOf(PPS)];
  const head = [0x17, 0, 0, 0, 0, 1, ...sps.subarray(1, 4), 0xff];
  return [...head, 0xe1, ...withLength(sps, 2), 1, ...withLength(pps, 2)];
}

const flvFrame = (stamp) => [
  0x17,
  1,
  0,
  0,
  0,
  ...frameWith(stamp).flatMap((u) => withLength(u, 4)),
];

function flvTag(ms, body) {
  const head = [9, ...bigEndian(body.length, 3), ...bigEndian(ms, 3), 0, 0, 0, 0];
  return Buffer.from([...head, ...body, ...bigEndian(head.length + body.length, 4)]);
}

/** Calls `send` with the time and the FLV body of each frame. */
function sendFrames(send, end) {
  let [stamp, ms] = [BLANK, 0];
  const startMs = performance.now();
  send(0, flvConfiguration());
  const timer = setInterval(() => {
    for (; ms < performance.now() - startMs; ms += FRAME_MS) send(ms, flvFrame(stamp));
  }, FRAME_MS).unref();
  return {
    show: (next) => (stamp = next),
    stop() {
      clearInterval(timer);
      return end();
    },
  };
}

function sendWithFfmpeg(format, url) {
  const args = `-v error -analyzeduration 100k -f flv -i - -c copy -flush_packets 1 -f ${format}`;
  const child = new Child('ffmpeg', [...args.split(' '), url], { stdio: 'pipe' });
  const { stdin } = child.process;
  stdin.on('error', () => {}).write(FLV_HEADER);
  return sendFrames(
    (ms, body) => stdin.write(flvTag(ms, body)),
    () => stdin.end() && child.ended,
  );
}

function whipFilm(stamp) {
  const data = Buffer.from(frameWith(stamp).flatMap((unit) => [0, 0, 0, 1, ...unit]));
  const frames = [{ kind: 'video', sent: 0, shown: 0, data }];
  for (let ms = 0; ms < FRAME_MS; ms += 20) {
    frames.push({ kind: 'audio', sent: ms / 1000, shown: ms / 1000, data: OPUS_SILENCE });
  }
  return { seconds: FRAME_MS / 1000, frames };
}

/** Each starts to send blank frames to a channel, and resolves with `show(stamp)` and `stop()`. */
export const INPUTS = {
  rtmp: ({ node, key }) => sendWithFfmpeg('flv', `${node.rtmp}/${key}`),

  srt: ({ node, key }) =>
    sendWithFfmpeg('mpegts', `${node.srt}?connect_timeout=30000&streamid=${key}`),

  async whip({ node, key }) {
    const sender = await WhipSender.start(whipFilm(BLANK), node.whip, key);
    return { show: (stamp) => (sender.film = whipFilm(stamp)), stop: () => sender.stop() };
  },

  async studio({ node, name, ownerToken }) {
    const url = `${node.inner.replace('http', 'ws')}/api/publish?channel=${name}`;
    const socket = new WebSocket(url, 'weir.publish.v1');
    await once(socket, 'open');
    const closed = once(socket, 'close');
    socket.send(Buffer.from(`\x01${ownerToken}`));
    await once(socket, 'message');
    return sendFrames(
      (ms, body) => socket.send(Buffer.from([9, 0, ...bigEndian(ms, 4).reverse(), ...body])),
      () => {
        socket.send(Buffer.of(2));
        return closed;
      },
    );
  },

  async camera(channel) {
    const camera = await Camera.start({ frames: [frameWith(BLANK)] }, { isMute: true });
    await channel.must('PUT', '/pull', { address: camera.url });
    return {
      show: (stamp) => (camera.frames = [frameWith(stamp)]),
      stop: () => channel.must('DELETE', '/pull').finally(() => camera.close()),
    };
  },
};

/** A Matroska file of six seconds. The third one has the stamp. */
export function fileWith(stamp) {
  const tags = [FLV_HEADER, flvTag(0, flvConfiguration())];
  for (let ms = 0; ms < 6000; ms += FRAME_MS) {
    tags.push(flvTag(ms, flvFrame(ms >= 2000 && ms < 3000 ? stamp : BLANK)));
  }
  const args = '-v error -f flv -i - -c copy -f matroska -'.split(' ');
  return execFileSync('ffmpeg', args, { input: Buffer.concat(tags) });
}
