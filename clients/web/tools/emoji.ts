// Shortens Unicode's list of emoji to two arrays: the emoji, and their names.
import { readFileSync } from 'node:fs';
import type { Plugin } from 'vite';

const NEWEST_VERSION = 15; // many systems have no pictures for newer ones

/** Each emoji begins with the distance of its first code point from that of the one before. */
function packed(texts: string[]): string {
  const firstOf = (text = '\0') => text.codePointAt(0)!;
  const restOf = (text: string) => [...text].slice(1).join('');
  return texts.map((text, i) => firstOf(text) - firstOf(texts[i - 1]) + restOf(text)).join(' ');
}

export function emojiModule(json: string): string {
  const all = Object.entries<{ slug: string; emoji_version: string }>(JSON.parse(json)).filter(
    ([, about]) => Number(about.emoji_version) <= NEWEST_VERSION,
  );
  const texts = JSON.stringify(packed(all.map(([text]) => text)));
  const names = JSON.stringify(all.map(([, about]) => about.slug).join(' '));
  return `let point = 0;
    const unpack = (distance) => String.fromCodePoint((point += Number(distance)));
    export default [${texts}.replace(/-?\\d+/g, unpack).split(' '), ${names}.split(' ')];`;
}

export const emoji: Plugin = {
  name: 'emoji',
  enforce: 'post',
  transform: (_, id) =>
    id.endsWith('/data-by-emoji.json') ? emojiModule(readFileSync(id, 'utf8')) : undefined,
};
