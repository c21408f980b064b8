// Which recording or clip a screen plays.
import type { Place } from '../app/router';
import type { Subject } from '../net/tickets';

const VIDEO = /^[0-9a-f]{16}$/;

/** The screens that consist of a player. */
export const OF_PLAYER = new Set(['embed', 'admit-player']);

/** Without a field: neither. A frame with several videos names the present one in its query. */
export function pastOf({ screen, id, query }: Place): Subject {
  if (screen === 'clip') return { clip: id };
  if (screen === 'broadcast') return { broadcast: id };
  if (!OF_PLAYER.has(screen) || id === 'chat') return {};
  if (id.startsWith('clip-')) return { clip: id.slice('clip-'.length) };
  const broadcast = [id, query.get('video') ?? ''].find((text) => VIDEO.test(text));
  return broadcast ? { broadcast } : {};
}

/** Whether a frame shows a list or an event, which needs no right to the live broadcast. */
export function isListFrame({ screen, id }: Place): boolean {
  return screen === 'embed' && /^(videos|collection|event)/.test(id);
}
