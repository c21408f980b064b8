// What compiled messages call: numbers, plural forms and choices.
import { number, pluralForm } from './forms';

type Cases = Partial<Record<string, string>> & { other: string };

export interface Grammar {
  number(n: number): string;
  /** `counted` is n less the message's offset. */
  plural(n: number, counted: number, cases: Cases): string;
  select(value: string | number, cases: Cases): string;
}

export function grammarOf(language: string): Grammar {
  return {
    number: (n) => number(language, n),
    plural: (n, counted, cases) =>
      cases[`=${n}`] ?? cases[pluralForm(language, counted)] ?? cases.other,
    select: (value, cases) => new Map(Object.entries(cases)).get(String(value)) ?? cases.other,
  };
}
