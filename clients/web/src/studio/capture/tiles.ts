// Draws one person of a stage: a picture with a name label, or only the name.
import { place, type Box } from './layout';
import type { Picture } from './pictures';

type Pen = CanvasRenderingContext2D;

const CARD_COLOUR = '#0c2126';
const TEXT_COLOUR = '#e8f3f2';
const LABEL_COLOUR = 'rgb(0 0 0 / 65%)';
const LABEL_LINES = 28;

function setFont(pen: Pen, pixels: number, textAlign: CanvasTextAlign): void {
  const font = `700 ${Math.round(pixels)}px system-ui, sans-serif`;
  Object.assign(pen, { font, textAlign, textBaseline: 'middle' });
}

export function drawPicture(pen: Pen, picture: Picture, box: Box, mayCut: boolean): void {
  const { from, to } = place(picture, box, mayCut);
  const { image } = picture;
  pen.drawImage(image, from.x, from.y, from.width, from.height, to.x, to.y, to.width, to.height);
}

export function drawCard(pen: Pen, name: string, { x, y, width, height }: Box): void {
  pen.fillStyle = CARD_COLOUR;
  pen.fillRect(x, y, width, height);
  setFont(pen, height / 8, 'center');
  pen.fillStyle = TEXT_COLOUR;
  pen.fillText(name, x + width / 2, y + height / 2, width * 0.9);
}

export function drawLabel(pen: Pen, name: string, box: Box): void {
  const pixels = pen.canvas.height / LABEL_LINES;
  const padding = pixels / 2;
  const height = pixels + padding;
  const top = box.y + box.height - height;
  setFont(pen, pixels, 'left');
  const textWidth = Math.min(pen.measureText(name).width, box.width - 2 * padding);
  pen.fillStyle = LABEL_COLOUR;
  pen.fillRect(box.x, top, textWidth + 2 * padding, height);
  pen.fillStyle = TEXT_COLOUR;
  pen.fillText(name, box.x + padding, top + height / 2, textWidth);
}
