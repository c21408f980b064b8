// The URLs of a channel's tabs, videos and collections.
import { channelAt } from '../app/addresses';

const withQuery = (path: string, query: URLSearchParams) =>
  [path, String(query)].filter(Boolean).join('?');

/** A guest link's ticket stays in the URL, so that a reload still admits the guest. */
function linkTo(channel: string, rest: string, query = new URLSearchParams()): string {
  const ticket = new URLSearchParams(location.search).get('ticket');
  const shown = location.pathname.split('/')[1]?.toLowerCase() ?? '';
  if (ticket && channelAt(shown) === channelAt(channel)) query.set('ticket', ticket);
  return withQuery(`/${channel}${rest}`, query);
}

export function tabLink(channel: string, tab: string): string {
  return linkTo(channel, tab === 'home' ? '' : `/${tab}`);
}

export function collectionLink(channel: string, collection: string): string {
  return linkTo(channel, `/collection/${collection}`);
}

export function videoLink(channel: string, video: string, collection?: string): string {
  return linkTo(channel, `/vod/${video}`, new URLSearchParams(collection && { collection }));
}

const startingAt = (ms: number) => new URLSearchParams({ t: String(Math.floor(ms / 1000)) });

/** With `transcript`, the page opens the transcript in that language. */
export function momentLink(channel: string, video: string, ms: number, transcript = ''): string {
  const query = startingAt(ms);
  if (transcript) query.set('transcript', transcript);
  return linkTo(channel, `/vod/${video}`, query);
}

export function clipMomentLink(channel: string, clip: string, ms: number): string {
  return linkTo(channel, `/clip/${clip}`, startingAt(ms));
}

export function transcriptLink(channel: string, video: string, language: string): string {
  return linkTo(channel, `/vod/${video}`, new URLSearchParams({ transcript: language }));
}

/** Between a list and its editor, the list's search and order stay in the URL. */
export function editorLink(channel: string, page: 'videos' | 'collections', id?: string): string {
  const path = `/-/go-live/${channel}/${page}`;
  const query = new URLSearchParams(location.pathname === path ? location.search : '');
  if (id) query.set('edit', id);
  else query.delete('edit');
  return withQuery(path, query);
}
