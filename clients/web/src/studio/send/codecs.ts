// H.264 and Opus with WebCodecs.
import type { Size } from '../capture/pictures';
import { CHANNELS, SAMPLE_RATE } from '../capture/sound_block';
import type { Packet } from './messages';
import { SOUND_BPS, frameRateAt } from './rate';

/** Baseline, level 4. It has no B-frames, so pictures come in the order of their times. */
const H264 = 'avc1.42e028';

export const SOUND = {
  codec: 'opus',
  sampleRate: SAMPLE_RATE,
  numberOfChannels: CHANNELS,
  bitrate: SOUND_BPS,
};

export function videoConfig({ width, height }: Size, bitrate: number): VideoEncoderConfig {
  const framerate = frameRateAt(bitrate);
  return { codec: H264, width, height, bitrate, framerate, latencyMode: 'realtime' };
}

export async function canEncode(): Promise<boolean> {
  try {
    const video = await VideoEncoder.isConfigSupported(
      videoConfig({ width: 640, height: 360 }, 1e6),
    );
    return Boolean(video.supported && (await AudioEncoder.isConfigSupported(SOUND)).supported);
  } catch {
    return false; // the classes are missing
  }
}

export function dataOf(chunk: EncodedVideoChunk | EncodedAudioChunk): Uint8Array {
  const data = new Uint8Array(chunk.byteLength);
  chunk.copyTo(data);
  return data;
}

export function newVideoEncoder(
  take: (packet: Packet) => void,
  error: (e: Error) => void,
): VideoEncoder {
  let format: Packet['format'];
  const output: EncodedVideoChunkOutputCallback = (chunk, about) => {
    const {
      description,
      codedWidth: width = 0,
      codedHeight: height = 0,
    } = about?.decoderConfig ?? {};
    if (description)
      format = { width, height, description: new Uint8Array(description as ArrayBuffer) };
    const packet = {
      kind: chunk.type,
      timeMs: Math.round(chunk.timestamp / 1000),
      data: dataOf(chunk),
    };
    take(chunk.type === 'key' ? { ...packet, format } : packet);
  };
  return new VideoEncoder({ output, error });
}

export function closeCodec(codec: VideoEncoder | VideoDecoder | AudioEncoder): void {
  if (codec.state !== 'closed') codec.close();
}

/** Encodes the pictures of a group from `fromMs` on again, so that they begin with a key frame. */
export async function recode(group: Packet[], fromMs: number, bitrate: number): Promise<Packet[]> {
  const format = group[0].format!;
  const made: Packet[] = [];
  const error = () => undefined; // `flush` throws it
  const encoder = newVideoEncoder((packet) => made.push(packet), error);
  const output = (frame: VideoFrame) => {
    if (frame.timestamp >= fromMs * 1000 && encoder.state === 'configured') encoder.encode(frame);
    frame.close();
  };
  const decoder = new VideoDecoder({ output, error });
  try {
    // In real time, an encoder may drop pictures.
    encoder.configure({ ...videoConfig(format, bitrate), latencyMode: 'quality' });
    decoder.configure({ codec: H264, description: format.description });
    for (const { kind, timeMs, data } of group) {
      const type = kind === 'key' ? 'key' : 'delta';
      decoder.decode(new EncodedVideoChunk({ type, timestamp: timeMs * 1000, data }));
    }
    await decoder.flush();
    await encoder.flush();
    return made;
  } finally {
    [decoder, encoder].forEach(closeCodec);
  }
}
