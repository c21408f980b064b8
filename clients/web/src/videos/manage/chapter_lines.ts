// Chapters as lines of text: "1:02:03 Title". The node reads such lines.
import { clock } from '../../app/format';

interface Mark {
  at_ms: number;
  title: string;
}

export function chapterLine({ at_ms, title }: Mark): string {
  const fraction = at_ms % 1000 === 0 ? '' : `.${String(at_ms % 1000).padStart(3, '0')}`;
  return `${clock(at_ms / 1000)}${fraction} ${title}`.trim();
}

/** The lines that are not empty, with their numbers in the text. */
export function filledLines(text: string): { number: number; line: string }[] {
  return text
    .split('\n')
    .map((line, i) => ({ number: i + 1, line: line.trim() }))
    .filter(({ line }) => line !== '');
}
