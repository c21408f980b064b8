// Takeout names a file by a title. It replaces some characters, cuts the name after 43 to 47
// characters, and numbers equal names: `Q_A.mp4`, `Q_A(1).mp4`.
import { groupBy } from '../values';

const LETTER = /[\p{L}\p{N}]/u;
const KEY_MAX = 400;

/** What survives every way of naming a file. It is empty for a title without letters. */
export function keyOf(text: string): string {
  return text
    .slice(0, KEY_MAX)
    .normalize('NFKC')
    .toLowerCase()
    .replace(/[^\p{L}\p{N}\p{M}]|\p{Variation_Selector}/gu, '');
}

/** The name is the title or its start, character by character, with `_` for some punctuation. */
export function spells(name: string, title: string): boolean {
  const wanted = [...title.slice(0, KEY_MAX).normalize('NFC')];
  const given = [...name];
  const fits = (c: string, i: number) => c === wanted[i] || (c === '_' && !LETTER.test(wanted[i]));
  return given.length <= wanted.length && given.every(fits);
}

export function spellsWhole(name: string, title: string): boolean {
  return name.length === title.normalize('NFC').length && spells(name, title);
}

export const withoutCounter = (name: string) => name.replace(/ ?\(\d{1,5}\)$/, '');

/** Finds things by the key of their title, or by its start. */
export class TitleIndex<Item extends { title: string }> {
  private readonly byKey: Map<string, Item[]>;
  private readonly keys: string[];

  constructor(items: Item[]) {
    this.byKey = groupBy(items, (item) => keyOf(item.title));
    this.keys = [...this.byKey.keys()].sort();
  }

  named(name: string): Item[] {
    return this.byKey.get(keyOf(name)) ?? [];
  }

  /** Those whose titles go on after the name. It stops soon after `most` of them. */
  longerThan(name: string, most: number): Item[] {
    const key = keyOf(name);
    let [low, high] = [0, this.keys.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if (this.keys[middle] <= key) low = middle + 1;
      else high = middle;
    }
    const found: Item[][] = [];
    for (let i = low, count = 0; count <= most && this.keys[i]?.startsWith(key); i++) {
      found.push(this.byKey.get(this.keys[i])!);
      count += found[found.length - 1].length;
    }
    return found.flat();
  }
}
