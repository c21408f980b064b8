// Finds words in a transcript, also across cues. It ignores case, accents and Arabic vowel marks.
// All cues are folded into one text, in which a match is a range.

export interface Range {
  from: number;
  to: number;
}

/** A part of a cue's text. `match` is the index of the match that it belongs to. */
export interface Piece {
  text: string;
  match?: number;
}

const OPTIONAL_MARKS = /\u0640|[\u0300-\u036f\u05b0-\u05bd\u064b-\u065f\u0670]/g;
/** In these scripts, a line or a cue can end within a word. */
const WITHOUT_SPACES = /[\p{scx=Han}\p{scx=Hiragana}\p{scx=Katakana}\p{scx=Thai}]/u;
const WORD = /[\p{L}\p{N}\p{M}]+/gu;
const BETWEEN_WORDS = '[\\s\\p{P}]+';

/** Folding a text gives the same as folding each of its characters. */
function fold(text: string): string {
  return text
    .normalize('NFKD')
    .toLowerCase()
    .replace(OPTIONAL_MARKS, '')
    .replaceAll('ς', 'σ')
    .replaceAll('ß', 'ss')
    .replaceAll('’', "'");
}

function patternOf(word: string): string {
  const characters = [...word].map((character, i) => {
    const escaped = character.replace(/[\\^$.*+?()[\]{}|/]/, '\\$&');
    return i > 0 && WITHOUT_SPACES.test(character) ? `\\s?${escaped}` : escaped;
  });
  return characters.join('');
}

/** How many of `length` items pass a test that only the first ones pass. */
export function countWhile(length: number, passes: (index: number) => boolean): number {
  let [low, high] = [0, length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (passes(middle)) low = middle + 1;
    else high = middle;
  }
  return low;
}

export class Finder {
  private folded = '';
  /** Where each cue begins in the folded text. */
  private readonly starts: number[] = [];

  constructor(private readonly texts: string[]) {
    for (const text of texts) {
      this.starts.push(this.folded.length);
      this.folded += `${fold(text)} `;
    }
  }

  /** Where the words follow each other. */
  find(query: string): Range[] {
    const words = fold(query).split(/\s+/).filter(Boolean);
    return this.rangesOf(words.map(patternOf).join(BETWEEN_WORDS));
  }

  /** Where a word begins with one of the query's, as in the searches of the nodes. */
  findEach(query: string): Range[] {
    const words = [...(fold(query).match(WORD) ?? [])].sort((a, b) => b.length - a.length);
    return this.rangesOf(words.map(patternOf).join('|')).filter(({ from }) => {
      const before = this.folded.charAt(from - 1);
      return !before.match(WORD) || WITHOUT_SPACES.test(before + this.folded.charAt(from));
    });
  }

  /** The cue in which a match begins. */
  cueOf({ from }: Range): number {
    return countWhile(this.starts.length, (i) => this.starts[i] <= from) - 1;
  }

  /** The index of the first match that reaches this cue or a later one. */
  firstFrom(cue: number, matches: Range[]): number {
    return countWhile(matches.length, (i) => matches[i].to <= this.starts[cue]);
  }

  /** A cue's text, split where matches begin and end. */
  pieces(cue: number, matches: Range[]): Piece[] {
    const text = this.texts[cue];
    let next = this.firstFrom(cue, matches);
    if (!(matches[next]?.from < (this.starts[cue + 1] ?? Infinity))) return [{ text }];
    const pieces: Piece[] = [];
    let at = this.starts[cue];
    for (const character of text) {
      const { length } = fold(character);
      while (matches[next]?.to <= at) next++;
      const match = matches[next]?.from < at + length ? next : undefined;
      const last = pieces[pieces.length - 1];
      // A mark stays with its letter.
      if (last && (last.match === match || length === 0)) last.text += character;
      else pieces.push({ text: character, match });
      at += length;
    }
    return pieces;
  }

  private rangesOf(pattern: string): Range[] {
    if (pattern === '') return [];
    return Array.from(this.folded.matchAll(new RegExp(pattern, 'gu')), ({ 0: found, index }) => ({
      from: index,
      to: index + found.length,
    }));
  }
}
