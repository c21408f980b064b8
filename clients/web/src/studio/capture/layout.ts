// Where the people of a stage appear in the picture.
import type { Size } from './pictures';

export interface Box extends Size {
  x: number;
  y: number;
}

const GAP_SHARE = 1 / 180;
/** A column of three small tiles then has about the shape of their cameras. */
const SMALL_SHARE = 1 / 4;
/** A picture is cut to fill its tile, unless less than this share of it would remain. */
const KEPT_SHARE_MIN = 0.45;

function grid(count: number, { width, height }: Size): Box[] {
  const columns = Math.ceil(Math.sqrt(count));
  const rows = Math.ceil(count / columns);
  const tile = { width: width / columns, height: height / rows };
  return Array.from({ length: count }, (_, index) => {
    const row = Math.floor(index / columns);
    const inRow = Math.min(columns, count - row * columns);
    const column = (index % columns) + (columns - inRow) / 2;
    return { x: column * tile.width, y: row * tile.height, ...tile };
  });
}

function focus(count: number, featured: number, { width, height }: Size): Box[] {
  const small = { width: width * SMALL_SHARE, height: height * SMALL_SHARE };
  const x = width - small.width;
  const top = (height - (count - 1) * small.height) / 2;
  const boxes = Array.from({ length: count - 1 }, (_, index) => {
    return { x, y: top + index * small.height, ...small };
  });
  boxes.splice(featured, 0, { x: 0, y: 0, width: x, height });
  return boxes;
}

/** One box for each person. `featured` is the index of the large one; without it, all are equal. */
export function boxesFor(count: number, featured: number | undefined, size: Size): Box[] {
  if (count <= 1) return [{ x: 0, y: 0, width: size.width, height: size.height }];
  const gap = Math.round(size.height * GAP_SHARE);
  const boxes = featured === undefined ? grid(count, size) : focus(count, featured, size);
  return boxes.map(({ x, y, width, height }) => ({
    x: Math.round(x) + gap,
    y: Math.round(y) + gap,
    width: Math.round(width) - 2 * gap,
    height: Math.round(height) - 2 * gap,
  }));
}

function centred(size: Size, scale: number, within: Box): Box {
  const [width, height] = [size.width * scale, size.height * scale];
  const x = within.x + (within.width - width) / 2;
  return { x, y: within.y + (within.height - height) / 2, width, height };
}

/** Which part of a picture is drawn where. A screen must stay whole, so it has `mayCut` false. */
export function place(picture: Size, box: Box, mayCut: boolean): { from: Box; to: Box } {
  const whole = { x: 0, y: 0, width: picture.width, height: picture.height };
  const scales = [box.width / picture.width, box.height / picture.height];
  const [fitting, filling] = [Math.min(...scales), Math.max(...scales)];
  if (mayCut && fitting / filling >= KEPT_SHARE_MIN) {
    return { from: centred(box, 1 / filling, whole), to: box };
  }
  return { from: whole, to: centred(picture, fitting, box) };
}
