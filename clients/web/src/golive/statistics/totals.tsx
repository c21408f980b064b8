// The channel's figures of all time, and of this month.
import { money, number } from '../../app/format';
import { useLoaded } from '../../app/hooks';
import { siteTime } from '../../net/clock';
import { Problem } from '../../parts/problem';
import { t } from '../../text';
import { duration } from './duration';
import {
  allPeriods,
  currenciesOf,
  incomeOf,
  videoViewsOf,
  type Currency,
  type Period,
} from './periods';

function totalsOf(months: Period[], currencies: Currency[]): { name: string; text: string }[] {
  const sum = (value: (month: Period) => number) =>
    months.reduce((total, month) => total + value(month), 0);
  const peak = Math.max(0, ...months.map((month) => month.peak_viewers));
  return [
    { name: t.totalNames.views, text: number(sum(videoViewsOf)) },
    { name: t.totalNames.watched, text: duration(sum((month) => month.watch_ms)) },
    { name: t.totalNames.streamed, text: duration(sum((month) => month.live_ms)) },
    { name: t.peakViewers, text: number(peak) },
    { name: t.followerList, text: number(sum((month) => month.follows)) },
    ...currencies.map((currency) => ({
      name: t.incomeIn(currency.currency.toUpperCase()),
      text: money(
        sum((month) => incomeOf(month, currency)),
        currency,
      ),
    })),
  ];
}

function isThisMonth(period: Period): boolean {
  return 'month' in period && new Date(siteTime()).toISOString().startsWith(period.month);
}

export function Totals({ channel }: { channel: string }) {
  const answer = useLoaded(() => allPeriods(channel, 'months'), channel).value;
  if (answer && !answer.ok) return <Problem why={answer} />;
  const months = answer?.value ?? [];
  const currencies = currenciesOf(months);
  const recent = totalsOf(months.filter(isThisMonth), currencies);
  return (
    <section class="stack" aria-label={t.allTimeTotals} aria-busy={!answer}>
      <h2>{t.allTimeTotals}</h2>
      <dl class="totals">
        {totalsOf(months, currencies).map(({ name, text }, i) => (
          <div key={name} class="box stack tight">
            <dt class="muted">{name}</dt>
            <dd>
              <p class="big">{answer ? text : '…'}</p>
              <p class="muted small">{t.totalThisMonth(answer ? recent[i].text : '…')}</p>
            </dd>
          </div>
        ))}
      </dl>
    </section>
  );
}
