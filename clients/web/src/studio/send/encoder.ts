// Encodes a capture. Both tracks get times of one clock, which never jumps.
import type { Capture } from '../capture/capture';
import { BLOCK_FRAMES, BLOCK_MS, type SoundBlock } from '../capture/sound_block';
import { SOUND, closeCodec, dataOf, newVideoEncoder, videoConfig } from './codecs';
import type { Packet } from './messages';
import { MUSIC_BPS, SOUND_BPS, frameRateAt, type Rate } from './rate';

const KEY_MS = 2000;
const QUEUE_MAX = 3;
/** A longer pause, as of a sleeping computer, is left out. The node would move the times itself. */
const PAUSE_MAX_MS = 4000;
/** The node repeats a picture when the sound is much further ahead. So sound waits for pictures. */
const SOUND_LEAD_MS = 60;
/** Longer than any pause that is kept, and shorter than the 5 s that the node takes for a step. */
const HELD_MAX = (PAUSE_MAX_MS + 500) / BLOCK_MS;

export class Encoder {
  private readonly video: VideoEncoder;
  private readonly audio: AudioEncoder;
  private configured = '';
  private originMs = performance.now();
  /** Of the last inputs, and of the last encoded picture. */
  private readonly last = { pictureMs: -1, soundMs: -1, encodedMs: -Infinity };
  private pictureDueMs = 0;
  private keyDueMs = 0;
  private blocks = 0;
  /** The audio encoder's own times only count samples. */
  private readonly soundTimes: number[] = [];
  private readonly held: Packet[] = [];

  constructor(
    private readonly capture: Capture,
    private readonly rate: Rate,
    private readonly take: (packet: Packet) => void,
    error: (e: Error) => void,
  ) {
    this.video = newVideoEncoder((packet) => this.passPicture(packet), error);
    this.audio = new AudioEncoder({ output: (chunk) => this.passSound(chunk), error });
    capture.scene.onPicture = (atMs) => this.addPicture(this.timeOf(atMs));
    capture.mixer.onSound = (samples, atMs) => this.addSound(samples, this.timeOf(atMs));
  }

  /** Resolves when the present group of pictures is complete. */
  async endGroup(): Promise<void> {
    this.keyDueMs = 0;
    await this.video.flush().catch(() => undefined); // it has had no picture, or has failed
  }

  async finish(): Promise<void> {
    this.detach();
    await Promise.allSettled([this.video.flush(), this.audio.flush()]);
  }

  close(): void {
    this.detach();
    [this.video, this.audio].forEach(closeCodec);
  }

  private detach(): void {
    this.capture.scene.onPicture = this.capture.mixer.onSound = undefined;
  }

  private timeOf(atMs: number): number {
    const pauseMs = atMs - this.originMs - Math.max(this.last.pictureMs, this.last.soundMs);
    if (pauseMs > PAUSE_MAX_MS) this.originMs += pauseMs - BLOCK_MS;
    return Math.round(atMs - this.originMs);
  }

  private addPicture(timeMs: number): void {
    const { canvas } = this.capture.scene;
    const stepMs = 1000 / frameRateAt(this.rate.bps);
    const isEarly = timeMs <= this.last.pictureMs || timeMs < this.pictureDueMs - stepMs / 2;
    if (isEarly || this.video.encodeQueueSize > QUEUE_MAX || this.video.state === 'closed') return;
    this.pictureDueMs = Math.max(this.pictureDueMs, timeMs - stepMs) + stepMs;
    this.last.pictureMs = timeMs;
    const config = videoConfig(canvas, this.rate.bps);
    if (JSON.stringify(config) !== this.configured) {
      this.configured = JSON.stringify(config);
      this.video.configure(config);
    }
    const keyFrame = timeMs >= this.keyDueMs - BLOCK_MS;
    if (keyFrame) this.keyDueMs = timeMs + KEY_MS;
    const frame = new VideoFrame(canvas, { timestamp: timeMs * 1000 });
    this.video.encode(frame, { keyFrame });
    frame.close();
  }

  /** Without the reset, the encoder would flush a padded packet that has no timestamp. */
  private configureAudio(): void {
    const bitrate = this.capture.isMusic.peek() ? MUSIC_BPS : SOUND_BPS;
    if (this.audio.state === 'configured' && bitrate === this.rate.audioBps) return;
    this.audio.reset();
    this.soundTimes.length = 0;
    this.audio.configure({ ...SOUND, bitrate });
    this.rate.audioBps = bitrate;
  }

  private addSound(data: SoundBlock['samples'], timeMs: number): void {
    if (timeMs <= this.last.soundMs || this.audio.state === 'closed') return;
    this.configureAudio();
    const timestamp = this.blocks++ * BLOCK_MS * 1000;
    const block = new AudioData({
      ...SOUND,
      format: 'f32-planar',
      numberOfFrames: BLOCK_FRAMES,
      timestamp,
      data,
    });
    this.last.soundMs = timeMs;
    this.soundTimes.push(timeMs);
    this.audio.encode(block);
    block.close();
  }

  private passPicture(packet: Packet): void {
    this.last.encodedMs = packet.timeMs;
    this.take(packet);
    this.releaseSound();
  }

  private passSound(chunk: EncodedAudioChunk): void {
    const timeMs = this.soundTimes.shift();
    if (timeMs !== undefined) this.held.push({ kind: 'sound', timeMs, data: dataOf(chunk) });
    this.releaseSound();
  }

  private releaseSound(): void {
    const { held, last } = this;
    while (held.length > HELD_MAX || held[0]?.timeMs <= last.encodedMs + SOUND_LEAD_MS) {
      this.take(held.shift()!);
    }
  }
}
