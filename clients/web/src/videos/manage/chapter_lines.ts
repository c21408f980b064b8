// Chapters as lines of text: "1:02:03 Title".
import { clock } from '../../app/format';
import { secondsOf } from '../../text/forms';

const TITLE_MAX = 140;
const LINE =
  /^[([]?(\p{Nd}+(?:[:：]\p{Nd}{2}){1,2})(?:\.(\d{1,3}))?[)\]]?(?:\s+(?:[-–—]\s+)?(.*))?$/u;

interface Mark {
  at_ms: number;
  title: string;
}

export function chapterLine({ at_ms, title }: Mark): string {
  const fraction = at_ms % 1000 === 0 ? '' : `.${String(at_ms % 1000).padStart(3, '0')}`;
  return `${clock(at_ms / 1000)}${fraction} ${title}`.trim();
}

/** The chapters in order of time, and the numbers of all invalid lines. */
export function parseChapters(text: string, durationMs: number) {
  const chapters: Mark[] = [];
  const invalidLines: number[] = [];
  for (const [i, line] of text.split('\n').entries()) {
    if (line.trim() === '') continue;
    const [, time = '', fraction = '', title = ''] = LINE.exec(line.trim()) ?? [];
    const at_ms = 1000 * secondsOf(time) + Number(fraction.padEnd(3, '0'));
    const isFree = at_ms < durationMs && chapters.every((other) => other.at_ms !== at_ms);
    if (isFree && [...title].length <= TITLE_MAX) chapters.push({ at_ms, title });
    else invalidLines.push(i + 1);
  }
  return { chapters: chapters.sort((a, b) => a.at_ms - b.at_ms), invalidLines };
}
