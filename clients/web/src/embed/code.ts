// The URL of a frame, and the HTML that shows it on another page. All codes are built here.

export interface FrameOptions {
  autoplay?: boolean;
  muted?: boolean;
  captions?: boolean;
  /** In seconds. */
  start?: number;
}

/** These show a list, so they need height on a narrow page too. */
const SIZES: Record<string, [width: number, height: number, style: string]> = {
  videos: [640, 560, 'aspect-ratio:16/9;min-height:35rem'],
  chat: [360, 480, 'min-height:30rem'],
};
const OF_PLAYER = [640, 360, 'aspect-ratio:16/9'];

/** `path` begins with /embed/, and may have a query. */
export function frameUrl(path: string, origin: string, options: FrameOptions = {}): string {
  const url = new URL(path, origin);
  if (partOf(url) === 'chat') return url.href;
  if (!options.autoplay) url.searchParams.set('autoplay', '0');
  if (options.muted) url.searchParams.set('muted', '1');
  if (options.captions) url.searchParams.set('captions', '1');
  if (options.start !== undefined) url.searchParams.set('t', String(options.start));
  return url.href;
}

/** What follows the channel's name. */
function partOf(url: URL): string {
  return url.pathname.split('/')[3] ?? '';
}

function escaped(text: string): string {
  return text.replace(/[&<>"']/g, (character) => `&#${character.charCodeAt(0)};`);
}

/** The attributes `width` and `height` remain for editors that remove styles. */
export function frameCode(url: string, title: string): string {
  const part = partOf(new URL(url));
  const [width, height, style] = SIZES[part] ?? OF_PLAYER;
  const rights = ' allow="autoplay; fullscreen; picture-in-picture" allowfullscreen';
  return (
    `<iframe src="${url.replace(/"/g, '%22')}" title="${escaped(title)}"` +
    ` width="${width}" height="${height}" style="width:100%;height:auto;${style};border:0"` +
    `${part === 'chat' ? '' : rights}></iframe>`
  );
}
