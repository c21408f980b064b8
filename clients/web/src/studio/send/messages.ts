// The messages of weir.publish.v1 (docs/internals/publishing.md).
import { CHANNELS, SAMPLE_RATE } from '../capture/sound_block';

export const PROTOCOL = 'weir.publish.v1';

/** One encoded picture, or 20 ms of sound. */
export interface Packet {
  kind: 'key' | 'delta' | 'sound';
  timeMs: number;
  data: Uint8Array;
  /** Of a key frame. */
  format?: { width: number; height: number; description: Uint8Array };
}

export interface Progress {
  type: 'progress';
  epoch: number;
  start_ms: number;
  stored_epoch: number;
  stored_ms: number;
  /** Nodes before 0.5 send none. */
  published_ms?: number;
  received_bytes: number;
}

export type Answer =
  Progress | { type: 'ended' } | { type: 'error'; error: string; message: string };

const [HELLO, END, AUDIO, VIDEO] = [1, 2, 8, 9];
/** On a slow line, a whole key frame would take so long that the node sees a stall. */
const PIECE_BYTES = 8000;

const bytesOf = (text: string) => [...new TextEncoder().encode(text)];
const le32 = (n: number) => [0, 8, 16, 24].map((shift) => (n >>> shift) & 255);
const TAG_HEADS = {
  key: [0x17, 1, 0, 0, 0],
  delta: [0x27, 1, 0, 0, 0],
  sound: [0x91, ...bytesOf('Opus')],
};
const AVC_CONFIG_HEAD = [0x17, 0, 0, 0, 0];
/** RFC 7845, 5.1: version, channels, pre-skip, rate, gain and mapping. */
const OPUS_HEAD = [...bytesOf('OpusHead'), 1, CHANNELS, 0, 0, ...le32(SAMPLE_RATE), 0, 0, 0];

function join(head: number[], rest: ArrayLike<number>): Uint8Array<ArrayBuffer> {
  const all = new Uint8Array(head.length + rest.length);
  all.set(head);
  all.set(rest, head.length);
  return all;
}

function pieces(type: number, timeMs: number, tag: Uint8Array): Uint8Array<ArrayBuffer>[] {
  const all = [];
  for (let at = 0; at < tag.length; at += PIECE_BYTES) {
    const end = at + PIECE_BYTES;
    all.push(join([type, Number(end < tag.length), ...le32(timeMs)], tag.subarray(at, end)));
  }
  return all;
}

export const hello = (pass = '') => join([HELLO], bytesOf(pass));
export const end = () => Uint8Array.of(END);

/** A stream can begin at each key frame, so both configurations precede it. */
export function messagesOf({ kind, timeMs, data, format }: Packet): Uint8Array<ArrayBuffer>[] {
  const own = pieces(kind === 'sound' ? AUDIO : VIDEO, timeMs, join(TAG_HEADS[kind], data));
  if (!format) return own;
  return [
    ...pieces(AUDIO, timeMs, join([0x90, ...bytesOf('Opus')], OPUS_HEAD)),
    ...pieces(VIDEO, timeMs, join(AVC_CONFIG_HEAD, format.description)),
    ...own,
  ];
}
