// The figures that the charts and the table show of each period.
import { money, number } from '../../app/format';
import { t } from '../../text';
import { duration, unitFor } from './duration';
import { currenciesOf, incomeOf, videoViewsOf, type Currency, type Period } from './periods';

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
  const unit = unitFor(Math.max(...periods.map((period) => period.watch_ms)));
  const hasViews = periods.some((period) => videoViewsOf(period) > 0);
  return [
    ...(hasViews ? [count(t.totalNames.views, videoViewsOf)] : []),
    {
      name: t.watchTime,
      unit: unit.name,
      value: (period) => period.watch_ms / unit.ms,
      text: (period) => duration(period.watch_ms),
    },
    count(t.averageViewers, (period) => period.average_viewers),
    count(t.peakViewers, (period) => period.peak_viewers),
    count(t.newFollowers, (period) => period.follows),
    ...currenciesOf(periods).map(income),
  ];
}
