// YouTube's chapters, which are lines of the description.
import type { Chapter } from './types';

const TIME = /[[(]?((?:\d{1,2}:)?\d{1,3}:[0-5]\d)[\])]?/.source;
const END = /(?: ?[-–—~] ?(?:\d{1,2}:)?\d{1,3}:[0-5]\d[\])]?)?/.source;
const BULLET = /(?:\d{1,3}[.)] |[^\p{L}\p{N}]{0,6}?)/u.source;
const TIME_FIRST = new RegExp(`^${BULLET}${TIME}${END}(?![\\d:]\\d)[\\s:|.–—-]*(.*)$`, 'u');
const TIME_LAST = new RegExp(`^(.*?)[\\s:|–—-]{1,6}${TIME}${END}$`, 'u');
const LINE_MAX = 400;

function chapterOf(time: string, title: string): Chapter {
  const seconds = time.split(':').reduce((sum, part) => sum * 60 + Number(part), 0);
  return { at_ms: seconds * 1000, title };
}

function timeFirst(line: string): Chapter | undefined {
  const [, time, title] = TIME_FIRST.exec(line) ?? [];
  return time ? chapterOf(time, title) : undefined;
}

function timeLast(line: string): Chapter | undefined {
  const [, title, time] = TIME_LAST.exec(line) ?? [];
  return time ? chapterOf(time, title) : undefined;
}

/** As on YouTube, the list begins at 0:00 and ascends. Other times are links, or times of day. */
export function chaptersIn(description: string): Chapter[] {
  const lines = description
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line.length <= LINE_MAX && line.includes(':'));
  for (const parse of [timeFirst, timeLast]) {
    const chapters: Chapter[] = [];
    for (const line of lines) {
      const chapter = parse(line);
      if (!chapter || (chapters.length === 0 && chapter.at_ms > 0)) continue;
      if (chapters.length > 0 && chapter.at_ms <= chapters[chapters.length - 1].at_ms) break;
      chapters.push(chapter);
    }
    if (chapters.length >= 2) return chapters;
  }
  return [];
}
