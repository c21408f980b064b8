// The URLs of a channel's tabs, videos and collections.

/** A guest link's ticket stays in the URL, so that a reload still admits the guest. */
function linkTo(channel: string, rest: string, query = new URLSearchParams()): string {
  const ticket = new URLSearchParams(location.search).get('ticket');
  if (ticket && location.pathname.split('/')[1] === channel) query.set('ticket', ticket);
  return [`/${channel}${rest}`, String(query)].filter(Boolean).join('?');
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

export function editorLink(channel: string, page: 'videos' | 'collections', id?: string): string {
  return `/-/go-live/${channel}/${page}${id ? `?edit=${id}` : ''}`;
}
