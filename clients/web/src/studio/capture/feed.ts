// One remote person's audio and video in the mix.
import { SHIFT_MAX_MS, shiftFor, type Playout } from './lip_sync';
import type { Mixer } from './mixer';
import { picturesOf, type Picture, type Pictures, type Size } from './pictures';

/** Half a frame's time, so that the nearest frame is chosen. */
const NEAR_MS = 16;
const STALE_MS = 2 * SHIFT_MAX_MS;

interface Copy extends Picture {
  image: HTMLCanvasElement;
  atMs: number;
}

/** A decoder has only a few buffers, so frames that must stay are copied. */
function copyOf(picture: Picture, scale: number, image = document.createElement('canvas')): Copy {
  const [width, height] = [Math.ceil(picture.width * scale), Math.ceil(picture.height * scale)];
  if (image.width !== width || image.height !== height) Object.assign(image, { width, height });
  image.getContext('2d', { alpha: false })!.drawImage(picture.image, 0, 0, width, height);
  return { image, width, height, atMs: performance.now() };
}

export class Feed {
  private stream?: MediaStream;
  private audible?: MediaStream;
  private pictures?: Pictures;
  /** The last frame of the previous stream. It stays until a new stream has delivered one. */
  private still?: Picture;
  private videoDelayMs = 0;
  private delayed: Copy[] = [];
  private spare?: HTMLCanvasElement;

  constructor(
    private readonly mixer: Mixer,
    private readonly inputName: string,
  ) {}

  set(stream: MediaStream | undefined, isAudible: boolean): void {
    const audible = isAudible ? stream : undefined;
    if (audible !== this.audible) this.mixer.setInput(this.inputName, audible);
    this.audible = audible;
    if (stream === this.stream) return;
    const last = this.pictures?.newest();
    if (last) this.still = copyOf(last, 1);
    const track = stream?.getVideoTracks().find(({ readyState }) => readyState === 'live');
    this.stream = stream;
    this.pictures?.close();
    this.pictures = track && picturesOf(track, () => undefined);
  }

  align(playout: Playout | undefined): void {
    const shiftMs = playout ? shiftFor(playout, this.mixer.outputLatencyMs) : 0;
    this.videoDelayMs = Math.max(0, shiftMs);
    this.mixer.delayInput(this.inputName, Math.max(0, -shiftMs));
  }

  /** The frame that belongs to the audio that is being mixed. Call it once for each picture. */
  due(tile: Size): Picture | undefined {
    const newest = this.pictures?.newest() ?? this.still;
    if (!newest || this.videoDelayMs === 0) {
      this.delayed = [];
      return newest;
    }
    const scale = Math.min(1, Math.max(tile.width / newest.width, tile.height / newest.height));
    const copy = copyOf(newest, scale, this.spare);
    const { delayed } = this;
    const dueMs = copy.atMs - this.videoDelayMs + NEAR_MS;
    delayed.push(copy);
    this.spare = undefined;
    const staleMs = copy.atMs - STALE_MS;
    while (delayed.length > 1 && (delayed[1].atMs <= dueMs || delayed[0].atMs < staleMs)) {
      this.spare = delayed.shift()!.image;
    }
    return delayed[0];
  }

  close(): void {
    this.set(undefined, false);
  }
}
