// Unicode's emoji. Their list is loaded at its first use.
import { signal } from '@preact/signals';
import { pieces } from '../text';
import type { Catalog } from './catalog';
import { partsOf } from './words';

export const catalog = signal<Catalog | undefined>(undefined);

/** False: the list could not be loaded. */
export async function loadEmoji(): Promise<boolean> {
  if (catalog.peek()) return true;
  try {
    const [file, { catalogOf }] = await Promise.all([
      import('unicode-emoji-json/data-by-emoji.json'),
      import('./catalog'),
    ]);
    // tools/emoji.ts has shortened the file.
    const [texts, names] = file.default as unknown as [string[], string[]];
    catalog.value ??= catalogOf(texts, names);
    return true;
  } catch {
    return false;
  }
}

/** undefined also until the list is loaded. */
export function emojiNamed(name: string): string | undefined {
  return catalog.peek()?.byName.get(name)?.text;
}

/**
 * The message with emoji for their codes, so that IRC clients show them too, and the mode for
 * emotes accepts them. The author's `emotes` keep their codes.
 */
export function withEmoji(message: string, emotes: string[]): string {
  const converted = (text: string) =>
    partsOf(text, emotes)
      .map((part) => (part.kind === 'code' && emojiNamed(part.name)) || part.text)
      .join('');
  return pieces(message)
    .map(({ text, href }) => (href === undefined ? converted(text) : text))
    .join('');
}
