// The ledger entries behind a figure of the statement.
import { day, money } from '../app/format';
import type { EarningsEntries } from '../net/api';
import { Dialog } from '../parts/dialog';
import { List } from '../parts/list';
import { useList } from '../parts/use_list';
import { t } from '../text';

export function EntryList({
  channel,
  title,
  query,
  digits,
  close,
}: {
  channel: string;
  title: string;
  query: Record<string, string>;
  digits: number;
  close(): void;
}) {
  const list = useList<EarningsEntries['entries'][number]>(
    `/api/channels/${channel}/earnings/entries?${new URLSearchParams(query)}`,
    'entries',
  );
  return (
    <Dialog title={title} close={close}>
      <List list={list} empty={t.nothingYet}>
        {(entries) => (
          <div class="table tall">
            <table>
              <tbody>
                {entries.map((e) => (
                  <tr key={`${e.partition}/${e.offset}`}>
                    <th scope="row">
                      {e.user || t.nobodyNamed}
                      <br />
                      <span class="muted small">{day(e.time_ms)}</span>
                    </th>
                    <td class="r num">
                      {money(e.minor, { currency: e.currency, digits })}
                      <br />
                      <span class="muted small" title={e.key}>
                        {e.partition}/{e.offset}
                      </span>
                    </td>
                  </tr>
                ))}
              </tbody>
            </table>
          </div>
        )}
      </List>
    </Dialog>
  );
}
