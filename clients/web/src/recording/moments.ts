// Finds times such as 6:10 and 1:02:03 in a user's text.
import { secondsOf } from '../text/forms';

export interface TextOrMoment {
  text: string;
  seconds?: number;
}

const DIGIT = '[0-9٠-٩۰-۹０-９]';
/** All digits with what joins them, so that no part of "1.5:30" or "1:2:3:40" counts. */
const NUMBER = new RegExp(`${DIGIT}+(?:[:：.]${DIGIT}+)*`, 'g');
const TIME = /^[^:.]{1,3}(?::[^:.]{2}){1,2}$/;
const IN_WORD = /[a-z_]/i;
const TIME_OF_DAY = /^(?:[a-z_]|\s?(?:[ap]\.m\.|[ap]m\b|Uhr\b))/i;

/** NaN: it is no time. */
function momentOf(number: string): number {
  const text = number.normalize('NFKC');
  const [, ...sixtieths] = text.split(':').map(secondsOf);
  return TIME.test(text) && sixtieths.every((part) => part < 60) ? secondsOf(text) : NaN;
}

/** The text in pieces. Only times before `length` seconds are moments. */
export function withMoments(text: string, length: number): TextOrMoment[] {
  const pieces: TextOrMoment[] = [];
  let at = 0;
  for (const { 0: number, index: start } of text.matchAll(NUMBER)) {
    const end = start + number.length;
    const seconds = momentOf(number);
    const isOther = IN_WORD.test(text.charAt(start - 1)) || TIME_OF_DAY.test(text.slice(end));
    if (isOther || !(seconds < length)) continue;
    pieces.push({ text: text.slice(at, start) }, { text: number, seconds });
    at = end;
  }
  return [...pieces, { text: text.slice(at) }].filter((piece) => piece.text !== '');
}
