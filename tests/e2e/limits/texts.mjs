// Texts of an exact length. Each has marks at both ends, so an answer shows when one was cut.
const BEGIN = 'qzqzqz';
const END = 'jxj';
let serial = 36 ** 3; // always four digits, or one could equal a shorter one with its filler

/** Plain, of four bytes, and those that grow in JSON, HTML and URLs. */
export const FILLERS = ['a', '😀', '"', '&', '\\'];

export const bytes = (text) => Buffer.byteLength(text);
export const characters = (text) => [...text].length;
export const inJson = (text) => bytes(JSON.stringify(text)) - 2;
export const inUrl = (text) => encodeURIComponent(text).length;

/** A new text for which `measure` returns `length`. */
export function textOf(length, filler = 'a', measure = bytes) {
  const begin = BEGIN + (serial++).toString(36);
  const room = length - begin.length - END.length;
  if (room < 0) return 'a'.repeat(length);
  const size = measure(filler);
  return begin + filler.repeat(Math.floor(room / size)) + 'a'.repeat(room % size) + END;
}

/** The start of a text in it that lacks its end. An ellipsis marks a summary, which is no cut. */
export function findCut(answer) {
  const [, ...texts] = answer.replaceAll('\r\n ', '').split(BEGIN); // iCalendar folds its lines
  return texts.find((text) => !text.includes(END) && !text.includes('…'))?.slice(0, 40);
}
