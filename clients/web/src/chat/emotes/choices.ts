// What can be inserted into a message, and what was inserted lately.
import { recall, remember } from '../../app/store';
import type { RoomState } from '../state';
import { catalog } from './emoji';

const RECENT_KEPT = 40;

export interface Choice {
  name: string;
  text: string;
  shortNames?: string[];
  picture?: string;
  lockedTier?: number;
}

export function channelChoices(room: RoomState): Choice[] {
  const emotes = [...room.emotes.value].sort((a, b) => a.name.localeCompare(b.name));
  return emotes.map((emote) => ({
    name: emote.name,
    text: `:${emote.name}:`,
    picture: room.emoteUrl(emote.name),
    lockedTier: room.mayUse(emote) ? undefined : emote.tier,
  }));
}

/** Lower is better. Infinity: it does not match. */
function rankOf(choice: Choice, wanted: string): number {
  const names = [choice.name, ...(choice.shortNames ?? [])];
  if (choice.picture) {
    if (choice.name.startsWith(wanted)) return choice.name === wanted ? 0 : 2;
    return choice.name.includes(wanted) ? 4 : Infinity;
  }
  const named = catalog.value?.byName.get(wanted);
  if (named?.text === choice.text || choice.text === wanted) return 1;
  if (names.some((name) => name.startsWith(wanted))) return 3;
  return names.some((name) => name.includes(`_${wanted}`)) ? 5 : Infinity;
}

/** The channel's emotes and the emoji that match what was typed, the best first. */
export function search(room: RoomState, typed: string): Choice[] {
  const wanted = typed.replace(/:/g, '').trim().toLowerCase().replace(/\s+/g, '_');
  const all: Choice[] = [...channelChoices(room), ...(catalog.value?.all ?? [])];
  return all
    .map((choice) => ({ choice, rank: rankOf(choice, wanted) }))
    .filter(({ rank }) => rank !== Infinity)
    .sort((a, b) => a.rank - b.rank)
    .map(({ choice }) => choice);
}

const keyOf = (room: RoomState, choice: Choice) =>
  choice.picture ? `${room.name}/${choice.name}` : choice.text;

/** The newest first. */
export function recentKeys(): string[] {
  return recall('chat.recent')?.split(' ') ?? [];
}

export function noteUse(room: RoomState, choice: Choice): void {
  const keys = new Set([keyOf(room, choice), ...recentKeys()]);
  remember('chat.recent', [...keys].slice(0, RECENT_KEPT).join(' '));
}

/** Without the emotes that the user can't use in this room. */
export function recentChoices(room: RoomState, keys: string[]): Choice[] {
  const usable = channelChoices(room).filter((choice) => !choice.lockedTier);
  return keys.flatMap<Choice>(
    (key) => usable.find((c) => keyOf(room, c) === key) ?? catalog.value?.byText.get(key) ?? [],
  );
}
