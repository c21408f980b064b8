// A channel's picture: the newest one of its stream, over a tile with its initial on a colour of its own.
import { h } from '../app/dom';
import { hue } from '../app/format';
import { loadPicture } from '../net/pictures';

/** A video reports no failure of its poster, so an image finds the server first. */
export function findPoster(thumbnail: string): Promise<string> {
  return new Promise((found) => {
    const img: HTMLImageElement = h('img', { onload: () => found(img.src) });
    loadPicture(img, thumbnail);
  });
}

export function picture(channel: string, thumbnail: string | null): HTMLElement {
  const tile = h(
    'div',
    { class: 'thumb', style: `--hue:${hue(channel)}` },
    h('span', {}, channel.slice(0, 1)),
  );
  if (thumbnail) {
    const show = (is: boolean) => () => {
      img.style.visibility = is ? '' : 'hidden';
    };
    const img = h('img', { alt: '', loading: 'lazy', onload: show(true) });
    loadPicture(img, thumbnail, show(false));
    tile.append(img);
  }
  return tile;
}
