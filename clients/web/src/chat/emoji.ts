// What can be inserted into a message. Unicode's list is loaded at its first use.
import { signal } from '@preact/signals';
import type { RoomState } from './state';

export interface Choice {
  name: string;
  text: string;
  picture?: string;
  lockedTier?: number;
}

const emoji = signal<Choice[]>([]);

export async function loadEmoji(): Promise<void> {
  if (emoji.value.length > 0) return;
  const file = await import('unicode-emoji-json/data-by-emoji.json').catch(() => ({ default: [] }));
  const [texts = [], names = []] = file.default as string[][]; // as vite.config.ts has shortened it
  emoji.value = texts.map((text, i) => ({ name: names[i]!, text }));
}

/** The channel's emotes, then emoji, that have a word which starts like this. */
export function choices(room: RoomState, start: string): Choice[] {
  const own = room.emotes.value.map((e) => ({
    name: e.name,
    text: `:${e.name}:`,
    picture: room.emoteUrl(e.name),
    lockedTier: room.mayUse(e) ? undefined : e.tier,
  }));
  const word = `_${start.trim().toLowerCase().replace(/\s+/g, '_').replace(/:/g, '')}`;
  return [...own, ...emoji.value].filter((c) => `_${c.name}`.includes(word));
}
