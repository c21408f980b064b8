// Unicode's emoji by group and by name.
import { SHORT_NAMES } from './short_names';

/** Each group of Unicode's order, with its first emoji. */
const FIRST_OF_GROUP = {
  smileys: '😀',
  people: '👋',
  nature: '🐵',
  food: '🍇',
  places: '🌍',
  activities: '🎃',
  objects: '👓',
  symbols: '🏧',
  flags: '🏁',
};

export interface Emoji {
  text: string;
  /** Unicode's name. */
  name: string;
  shortNames: string[];
}

export interface Catalog {
  all: Emoji[];
  groups: { id: keyof typeof FIRST_OF_GROUP; emoji: Emoji[] }[];
  byText: Map<string, Emoji>;
  byName: Map<string, Emoji>;
}

/** "thinking_face" is also "thinking", and the flag of Germany also "flag_de". */
function derivedName({ text, name }: Emoji): string | undefined {
  if (!/^\p{Regional_Indicator}/u.test(text)) return /^(.+)_face$/.exec(name)?.[1];
  const letters = [...text].map((c) => c.codePointAt(0)! - 0x1f1e6 + 'a'.charCodeAt(0));
  return `flag_${String.fromCharCode(...letters)}`;
}

/** Both lists have Unicode's order. */
export function catalogOf(texts: string[], names: string[]): Catalog {
  const all = texts.map((text, i): Emoji => ({ text, name: names[i]!, shortNames: [] }));
  const byText = new Map(all.map((emoji) => [emoji.text, emoji]));
  const byName = new Map(all.map((emoji) => [emoji.name, emoji]));
  const addName = (emoji: Emoji, name: string) => {
    emoji.shortNames.push(name);
    byName.set(name, emoji);
  };
  let named: Emoji | undefined;
  for (const word of SHORT_NAMES.trim().split(/\s+/)) {
    if (!/^[\w+-]+$/.test(word)) named = byText.get(word);
    else if (named) addName(named, word);
  }
  for (const emoji of all) {
    const name = derivedName(emoji);
    if (name && !byName.has(name)) addName(emoji, name);
  }
  const starts = Object.values(FIRST_OF_GROUP).map((text) => texts.indexOf(text));
  const groups = (Object.keys(FIRST_OF_GROUP) as (keyof typeof FIRST_OF_GROUP)[]).map((id, i) => ({
    id,
    emoji: all.slice(starts[i], starts[i + 1]),
  }));
  return { all, groups, byText, byName };
}
