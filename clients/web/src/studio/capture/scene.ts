// Draws what viewers see: the camera, the screen, both, or the channel's name. A camera alone sets
// the pace. Otherwise a ticker does, because a still screen delivers no pictures.
import { picturesOf, type Picture, type Pictures, type Size } from './pictures';
import Ticker from './ticker?worker&inline';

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

export class Scene {
  readonly canvas = Object.assign(document.createElement('canvas'), CARD);
  onPicture?: (atMs: number) => void;
  /** While devices change, the last picture stays. */
  isChanging = false;
  private readonly pen = this.canvas.getContext('2d', { alpha: false })!;
  private readonly ticker = new Ticker();
  private readonly inputs: { camera?: Pictures; screen?: Pictures } = {};
  private drawnMs = 0;
  private wanted = { ...CARD, sinceMs: 0 };

  constructor(
    private readonly name: string,
    public lines: number,
  ) {
    this.ticker.onmessage = () => this.tick();
    this.ticker.postMessage(FRAME_MS);
  }

  setInput(kind: 'camera' | 'screen', stream: MediaStream | undefined): void {
    const report = (atMs: number) => {
      if (kind === 'camera' && !this.inputs.screen) this.draw(atMs);
    };
    this.inputs[kind]?.close();
    this.inputs[kind] = stream && picturesOf(stream.getVideoTracks()[0], report);
  }

  close(): void {
    this.ticker.terminate();
  }

  private tick(): void {
    const { camera, screen } = this.inputs;
    const pauseMs = camera?.reports && !screen ? CAMERA_LATE_MS : FRAME_MS / 3;
    if (performance.now() - this.drawnMs >= pauseMs) this.draw(performance.now());
  }

  private draw(atMs: number): void {
    const { camera, screen } = this.inputs;
    const main = (screen ?? camera)?.newest();
    const inset = screen && camera?.newest();
    if (main) this.drawMain(main);
    else if (!camera && !screen && !this.isChanging) this.drawCard();
    if (main && inset) this.drawInset(inset);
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

  private fit({ width, height }: Size, share: number): [number, number] {
    const scale = share * Math.min(this.canvas.width / width, this.canvas.height / height);
    return [Math.round(width * scale), Math.round(height * scale)];
  }

  private drawMain(picture: Picture): void {
    this.clear(limit(picture, this.lines), '#000');
    const { width, height } = this.canvas;
    const [w, h] = this.fit(picture, 1);
    this.pen.drawImage(picture.image, (width - w) / 2, (height - h) / 2, w, h);
  }

  private drawInset(picture: Picture): void {
    const { width, height } = this.canvas;
    const [w, h] = this.fit(picture, INSET_SHARE);
    const margin = Math.round(width * INSET_MARGIN);
    this.pen.drawImage(picture.image, width - w - margin, height - h - margin, w, h);
  }

  private drawCard(): void {
    this.clear(CARD, '#0c2126');
    const { width, height } = this.canvas;
    const font = `700 ${height / 8}px system-ui, sans-serif`;
    Object.assign(this.pen, {
      font,
      fillStyle: '#e8f3f2',
      textAlign: 'center',
      textBaseline: 'middle',
    });
    this.pen.fillText(this.name, width / 2, height / 2, width * 0.9);
  }
}
