// Which recording or clip a screen plays.
import type { Place } from '../app/router';
import type { Subject } from '../net/tickets';

/** The screens that consist of a player. */
export const OF_PLAYER = new Set(['embed', 'admit-player']);

/** Without a field: neither. */
export function pastOf({ screen, id }: Place): Subject {
  if (screen === 'clip') return { clip: id };
  if (OF_PLAYER.has(screen) && id.startsWith('clip-')) return { clip: id.slice('clip-'.length) };
  return screen === 'broadcast' || (OF_PLAYER.has(screen) && id !== '') ? { broadcast: id } : {};
}
