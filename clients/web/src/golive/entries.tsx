// The ledger entries behind a figure of the statement.
import { useState } from 'preact/hooks';
import { day, money } from '../app/format';
import { useLoaded } from '../app/hooks';
import { filledPage, type EarningsEntries } from '../net/api';
import { CardsLoading } from '../parts/cards';
import { Dialog } from '../parts/dialog';
import { Problem } from '../parts/problem';
import { t } from '../text';

const PAGE = 100;

export function EntryList({ channel, title, query, digits, close }: { channel: string; title: string; query: Record<string, string>; digits: number; close(): void }) {
  const [after, turn] = useState('');
  const { value } = useLoaded(() => filledPage<EarningsEntries>(`/api/channels/${channel}/earnings/entries?${new URLSearchParams({ ...query, limit: String(PAGE), ...(after && { after }) })}`, 'entries'), after);
  return (
    <Dialog title={title} close={close}>
      {!value && <CardsLoading n={1} />}
      {value && !value.ok && <Problem why={value} />}
      {value?.ok && (
        <div class="table tall">
          <table>
            <tbody>
              {value.value.entries.map((e) => (
                <tr key={`${e.partition}/${e.offset}`}>
                  <th scope="row">{e.user || t.nobodyNamed}<br /><span class="muted small">{day(e.time_ms)}</span></th>
                  <td class="r num">{money(e.minor, { currency: e.currency, digits })}<br /><span class="muted small" title={e.key}>{e.partition}/{e.offset}</span></td>
                </tr>
              ))}
            </tbody>
          </table>
        </div>
      )}
      {value?.ok && value.value.next !== null && <button type="button" class="btn" onClick={() => turn(value.value.next ?? '')}>{t.next}</button>}
    </Dialog>
  );
}
