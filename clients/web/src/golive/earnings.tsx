// What the channel earned: a statement for each month, with the entries behind it as a file for spreadsheets.
import { useState } from 'preact/hooks';
import { useLoaded } from '../app/hooks';
import { money, monthName, number } from '../app/format';
import { toast } from '../app/toast';
import { ask, type Earnings, type EarningsEntries, type EarningsLine } from '../net/api';
import { CardsLoading } from '../parts/cards_loading';
import { Empty } from '../parts/empty';
import { Icon } from '../parts/icon';
import { explain, Problem } from '../parts/problem';
import { t } from '../text';
import { tierName } from '../tiers/names';
import { saveCsv } from './csv';
import { EntryList } from './entries';
import { GoalForm } from './goal';

const MINUS = -1;

/** All entries of a month, page by page. */
async function download(channel: string, month: string, owed: Earnings['owed']): Promise<void> {
  const rows: (string | number)[][] = [
    ['time', 'kind', 'user', 'tier', 'currency', 'yours', 'paid', 'entry', 'partition', 'offset'],
  ];
  for (let after: string | null = ''; after !== null;) {
    const query: URLSearchParams = new URLSearchParams({ month, ...(after && { after }) });
    const answer = await ask<EarningsEntries>(
      'GET',
      `/api/channels/${channel}/earnings/entries?${query}`,
    );
    if (!answer.ok) {
      toast(explain(answer));
      return;
    }
    for (const e of answer.value.entries) {
      const digits = owed[e.currency]?.digits ?? 2;
      const amount = (minor: number) => (minor / 10 ** digits).toFixed(digits);
      rows.push([
        new Date(e.time_ms).toISOString(),
        e.kind,
        e.user,
        e.tier,
        e.currency.toUpperCase(),
        amount(e.minor),
        amount(e.paid_minor),
        e.key,
        e.partition,
        e.offset,
      ]);
    }
    after = answer.value.next;
  }
  saveCsv(`${channel}-${month}.csv`, rows);
}

function Statement({
  channel,
  currency,
  digits,
  lines,
}: {
  channel: string;
  currency: string;
  digits: number;
  lines: EarningsLine[];
}) {
  const [open, show] = useState<EarningsLine>();
  const name = (l: EarningsLine) =>
    `${t.lines[l.line]}${l.tier > 0 ? `, ${tierName(channel, l.tier)}` : ''}`;
  const cost = (minor: number) => money(minor, { currency, digits });
  return (
    <div class="table">
      <table>
        <thead>
          <tr>
            <th>{t.what}</th>
            <th class="r">{t.howMany}</th>
            <th class="r">{t.yours}</th>
          </tr>
        </thead>
        <tbody>
          {lines.map((l) => (
            <tr key={`${l.line}${l.tier}`}>
              <th scope="row">
                <button type="button" class="plain" onClick={() => show(l)}>
                  {name(l)}
                </button>
              </th>
              <td class="r num">{number(l.count)}</td>
              <td class="r num">{cost(l.minor)}</td>
            </tr>
          ))}
        </tbody>
        <tfoot>
          <tr>
            <th scope="row">{t.sum}</th>
            <td />
            <td class="r num">
              <strong>
                {cost(
                  lines.filter((l) => l.line !== 'payouts').reduce((sum, l) => sum + l.minor, 0),
                )}
              </strong>
            </td>
          </tr>
        </tfoot>
      </table>
      {open && (
        <EntryList
          channel={channel}
          title={name(open)}
          digits={digits}
          close={() => show(undefined)}
          query={{ month: open.month, line: open.line, currency, tier: String(open.tier) }}
        />
      )}
    </div>
  );
}

export function Earnings({ channel }: { channel: string }) {
  const { value } = useLoaded(
    () => ask<Earnings>('GET', `/api/channels/${channel}/earnings`),
    channel,
  );
  const [chosen, choose] = useState<string>();
  if (!value) return <CardsLoading n={1} />;
  if (!value.ok) return <Problem why={value} />;
  const { owed, lines } = value.value;
  const months = [...new Set(lines.map((l) => l.month))].sort().reverse();
  const month = chosen ?? months[0];
  if (month === undefined)
    return (
      <div class="stack wide-gap">
        <Empty title={t.noEarnings}>
          <p>{t.noEarningsText}</p>
        </Empty>
        <GoalForm channel={channel} />
      </div>
    );
  const currencies = Object.keys(owed).sort((a, b) =>
    owed[a]!.minor > owed[b]!.minor ? MINUS : 1,
  );
  return (
    <div class="stack wide-gap">
      <div class="box">
        <p class="muted">{t.owed}</p>
        <p class="big num">
          {currencies
            .map((c) => money(owed[c]!.minor, { currency: c, digits: owed[c]!.digits }))
            .join(' · ')}
        </p>
      </div>
      <div class="box stack">
        <div class="head">
          <select
            class="round"
            aria-label={t.month}
            value={month}
            onChange={(e) => choose(e.currentTarget.value)}
          >
            {months.map((m) => (
              <option key={m} value={m}>
                {monthName(m)}
              </option>
            ))}
          </select>
          <button type="button" class="btn" onClick={() => void download(channel, month, owed)}>
            <Icon name="dl" />
            {t.asTable}
          </button>
        </div>
        {currencies.map((c) => {
          const own = lines.filter((l) => l.month === month && l.currency === c);
          return (
            own.length > 0 && (
              <Statement
                key={c}
                channel={channel}
                currency={c}
                digits={owed[c]!.digits}
                lines={own}
              />
            )
          );
        })}
      </div>
      <GoalForm channel={channel} />
    </div>
  );
}
