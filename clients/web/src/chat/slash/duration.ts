// Durations as people type them: "90", "10m", "1h 30min", "1,5 hours", "2 Tage", "１０分".

type Units = Map<string, number>;

export interface Duration {
  seconds: number;
  hasUnit: boolean;
  /** The text behind it. */
  rest: string;
}

const SECONDS = { second: 1, minute: 60, hour: 3600, day: 86_400, week: 604_800, month: 2_592_000 };
const COUNTS = [1, 2, 3, 11]; // they bring out the plural forms of the page's languages
const PART = /^(\p{Nd}+(?:[.,٫]\p{Nd}+)?)\s*([\p{L}\p{M}]*)\.?/u;

function plain(text: string): string {
  return text
    .normalize('NFKC')
    .toLowerCase()
    .replace(/[٠-٩۰-۹]/g, (digit) => String(digit.charCodeAt(0) % 16))
    .replace(/[,٫]/, '.');
}

function namesOf(language: string, unit: string): string[] {
  return (['long', 'short'] as const).flatMap((unitDisplay) => {
    const format = new Intl.NumberFormat(language, { style: 'unit', unit, unitDisplay });
    return COUNTS.map((n) => plain(format.format(n)).replace(/[^\p{L}\p{M}]/gu, ''));
  });
}

/** The beginnings of English names count in every language, and win: "m" is a minute. */
function unitsOf(language: string): Units {
  const units: Units = new Map([
    ['secs', SECONDS.second],
    ['mins', SECONDS.minute],
    ['hr', SECONDS.hour],
    ['hrs', SECONDS.hour],
  ]);
  const add = (name: string, seconds: number) => units.set(name, units.get(name) ?? seconds);
  for (const [unit, seconds] of Object.entries(SECONDS)) {
    for (let n = 1; n <= unit.length + 1; n++) add(`${unit}s`.slice(0, n), seconds);
  }
  for (const [unit, seconds] of Object.entries(SECONDS)) {
    for (const name of namesOf(language, unit)) add(name, seconds);
  }
  return units;
}

/** Reads numbers with units, as far as they go. */
function sumOfParts(text: string, units: Units): Duration {
  const sum = { seconds: 0, hasUnit: false, rest: text };
  for (;;) {
    const [part, count = '', name = ''] = PART.exec(sum.rest) ?? [];
    const unit = name === '' ? undefined : units.get(plain(name));
    if (part === undefined || unit === undefined) return sum;
    sum.seconds += Number(plain(count)) * unit;
    sum.hasUnit = true;
    sum.rest = sum.rest.slice(part.length).trimStart();
  }
}

/** The duration at the start of `text`, if any. A number alone counts in `bareS` seconds. */
export function durationOf(text: string, bareS: number, language: string): Duration | undefined {
  const { seconds, hasUnit, rest } = sumOfParts(text, unitsOf(language));
  const endsInWord = rest !== '' && !text.endsWith(` ${rest}`);
  if (hasUnit) {
    if (endsInWord || Number.isNaN(seconds)) return undefined;
    return { seconds: Math.round(seconds), hasUnit, rest };
  }
  const [word = ''] = text.split(' ');
  if (!/^\d+$/.test(plain(word))) return undefined;
  return { seconds: Number(plain(word)) * bareS, hasUnit, rest: text.slice(word.length).trim() };
}
