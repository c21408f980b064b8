// The figures that the charts and the table show of each period.
import { clock, money, number } from '../../app/format';
import { t } from '../../text';
import { currenciesOf, HOUR_MS, incomeOf, type Currency, type Period } from './periods';

export interface Figure {
  name: string;
  /** Of `value`; none for a count. */
  unit?: string;
  value(period: Period): number;
  text(period: Period): string;
}

function count(name: string, value: Figure['value']): Figure {
  return { name, value, text: (period) => number(value(period)) };
}

function income(c: Currency): Figure {
  return {
    name: t.incomeIn(c.currency.toUpperCase()),
    value: (period) => incomeOf(period, c) / 10 ** c.digits,
    text: (period) => money(incomeOf(period, c), c),
  };
}

export function figuresOf(periods: Period[]): Figure[] {
  return [
    {
      name: t.watchTime,
      unit: t.hours,
      value: (period) => period.watch_ms / HOUR_MS,
      text: (period) => clock(period.watch_ms / 1000),
    },
    count(t.averageViewers, (period) => period.average_viewers),
    count(t.peakViewers, (period) => period.peak_viewers),
    count(t.newFollowers, (period) => period.follows),
    ...currenciesOf(periods).map(income),
  ];
}
