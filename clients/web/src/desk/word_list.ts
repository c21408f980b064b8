// Words and phrases as people type or paste a list of them.

const ENTRY = /\s*(?:["“„«]([^"“”»\n]*)["“”»][^\S\n]*(?=[,;،、，\n]|$)|([^,;،、，\n]+))/g;

/** Commas, semicolons and lines separate entries. Quotes around an entry keep it in one piece. */
export function wordsOf(text: string): string[] {
  const entries = [...text.matchAll(ENTRY)].map(([, quoted, plain = '']) => quoted ?? plain);
  return [...new Set(entries.map((entry) => entry.trim()).filter(Boolean))];
}
