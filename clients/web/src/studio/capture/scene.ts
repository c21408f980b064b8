// Draws what viewers see: the camera, the screen, both, or the channel's name. A camera alone sets
// the pace. Otherwise a ticker does, because a still screen delivers no pictures.
import type { Box } from './layout';
import { picturesOf, type Picture, type Pictures, type Size } from './pictures';
import Ticker from './ticker?worker&inline';
import { drawCard, drawPicture } from './tiles';

export const FRAME_RATE = 30;
const FRAME_MS = 1000 / FRAME_RATE;
const CAMERA_LATE_MS = 250;
/** Each new size is a discontinuity for viewers, so a window that is being resized must settle. */
const SETTLE_MS = 1000;
const CARD: Size = { width: 640, height: 360 };
const INSET_SHARE = 0.25;
const INSET_MARGIN = 0.02;

const isSameSize = (a: Size, b: Size) => a.width === b.width && a.height === b.height;

/** Within 16:9 or 9:16 of so many lines. H.264 needs even numbers. */
function limit({ width, height }: Size, lines: number): Size {
  const [short, long] = [Math.min(width, height), Math.max(width, height)];
  const scale = Math.min(1, lines / short, (lines * 16) / 9 / long);
  const even = (length: number) => Math.max(16, 2 * Math.round((length * scale) / 2));
  return { width: even(width), height: even(height) };
}

/** Arranges the picture while a stage is open. The picture's size is then fixed. */
export interface Director {
  /** The time for a picture that is drawn now. */
  nowMs(): number;
  /** `drawLocal` draws this page's devices, and returns false if they have no picture. */
  draw(pen: CanvasRenderingContext2D, drawLocal: (box: Box, mayCut: boolean) => boolean): void;
}

export class Scene {
  readonly canvas = Object.assign(document.createElement('canvas'), CARD);
  onPicture?: (atMs: number) => void;
  /** While devices change, the last picture stays. */
  isChanging = false;
  director?: Director;
  private readonly pen = this.canvas.getContext('2d', { alpha: false })!;
  private readonly ticker = new Ticker();
  private readonly inputs: { camera?: Pictures; screen?: Pictures } = {};
  private drawnMs = 0;
  private wanted = { ...CARD, sinceMs: 0 };

  constructor(
    readonly name: string,
    public lines: number,
  ) {
    this.ticker.onmessage = () => this.tick();
    this.ticker.postMessage(FRAME_MS);
  }

  setInput(kind: 'camera' | 'screen', stream: MediaStream | undefined): void {
    const report = (atMs: number) => {
      if (kind === 'camera' && !this.inputs.screen && !this.director) this.draw(atMs);
    };
    this.inputs[kind]?.close();
    this.inputs[kind] = stream && picturesOf(stream.getVideoTracks()[0], report);
  }

  close(): void {
    this.ticker.terminate();
  }

  private tick(): void {
    const { camera, screen } = this.inputs;
    const pauseMs = camera?.reports && !screen && !this.director ? CAMERA_LATE_MS : FRAME_MS / 3;
    if (performance.now() - this.drawnMs < pauseMs) return;
    this.draw(this.director?.nowMs() ?? performance.now());
  }

  private draw(atMs: number): void {
    const { camera, screen } = this.inputs;
    const main = (screen ?? camera)?.newest();
    if (this.director) this.drawStage(this.director);
    else if (main) this.drawMain(main);
    else if (!camera && !screen && !this.isChanging) this.drawName();
    this.onPicture?.(atMs);
    this.drawnMs = performance.now();
  }

  private clear(size: Size, colour: string): void {
    const { canvas, pen } = this;
    if (!isSameSize(size, this.wanted)) this.wanted = { ...size, sinceMs: this.drawnMs };
    const hasSettled = !this.onPicture || this.drawnMs - this.wanted.sinceMs > SETTLE_MS;
    if (hasSettled && !isSameSize(size, canvas)) Object.assign(canvas, size);
    pen.fillStyle = colour;
    pen.fillRect(0, 0, canvas.width, canvas.height);
  }

  private drawMain(main: Picture): void {
    this.clear(limit(main, this.lines), '#000');
    this.drawDevices(this.whole(), false);
  }

  private drawStage(director: Director): void {
    this.clear({ width: (this.lines * 16) / 9, height: this.lines }, '#000');
    director.draw(this.pen, (box, mayCut) => this.drawDevices(box, mayCut));
  }

  private whole(): Box {
    return { x: 0, y: 0, width: this.canvas.width, height: this.canvas.height };
  }

  /** False if no device has a picture. */
  private drawDevices(box: Box, mayCut: boolean): boolean {
    const { camera, screen } = this.inputs;
    const main = (screen ?? camera)?.newest();
    const inset = screen && camera?.newest();
    if (!main) return false;
    drawPicture(this.pen, main, box, mayCut && !screen);
    if (inset) this.drawInset(inset, box);
    return true;
  }

  private drawInset({ image, width, height }: Picture, box: Box): void {
    const scale = INSET_SHARE * Math.min(box.width / width, box.height / height);
    const [w, h] = [Math.round(width * scale), Math.round(height * scale)];
    const margin = Math.round(box.width * INSET_MARGIN);
    const [right, bottom] = [box.x + box.width - margin, box.y + box.height - margin];
    this.pen.drawImage(image, right - w, bottom - h, w, h);
  }

  private drawName(): void {
    this.clear(CARD, '#000');
    drawCard(this.pen, this.name, this.whole());
  }
}
