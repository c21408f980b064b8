// Moves within a frame. They replace its URL: an entry in the history would take the page's Back.
import { go } from '../app/router';
import { forgetRefusals } from '../net/tickets';
import { isStarted } from './start';

/** An undefined value removes the parameter. The frame's options and its ticket stay. */
function move(changes: Record<string, string | undefined>, path = location.pathname): void {
  const url = new URL(path + location.search, location.origin);
  for (const [name, value] of Object.entries(changes)) {
    if (value === undefined) url.searchParams.delete(name);
    else url.searchParams.set(name, value);
  }
  go(url.href, 'replace');
}

/** Shows a video of the frame's channel. It may still wait for a click. */
export function showVideo(video: string): void {
  move({ video, list: undefined, t: undefined });
}

export function playVideo(video: string): void {
  isStarted.value = true;
  showVideo(video);
}

/** Back to the channel, or to the frame's list. */
export function leaveVideo(): void {
  const hasList = location.pathname.includes('/collection-');
  move({ video: undefined, t: undefined, list: hasList ? '1' : undefined });
  forgetRefusals();
}

/** Becomes the frame of the channel, or of one of its videos. */
export function becomeFrameOf(channel: string, video?: string): void {
  move({ date: undefined }, video ? `/embed/${channel}/${video}` : `/embed/${channel}`);
}

/** For clicks in a list: its links to videos play in the frame. Other links open the site. */
export function playLinked(click: MouseEvent): void {
  const link = (click.target as Element).closest('a');
  const isPlain = !click.metaKey && !click.ctrlKey && !click.shiftKey && !click.altKey;
  if (!link || !isPlain || link.origin !== location.origin) return;
  const [, channel, video] = /^\/(\w+)\/vod\/([0-9a-f]{16})$/.exec(link.pathname) ?? [];
  if (!video || channel !== location.pathname.split('/')[2]?.toLowerCase()) return;
  click.preventDefault();
  playVideo(video);
}
