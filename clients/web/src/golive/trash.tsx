// Recordings in the trash: of one channel for its editors, or of all channels for the staff.
import { useState } from 'preact/hooks';
import { clock, day, timeOfDay } from '../app/format';
import { useLoaded } from '../app/hooks';
import { toast } from '../app/toast';
import { resultOf } from '../audience/result';
import { ask, type BroadcastTrash, type TrashedBroadcast } from '../net/api';
import { Dialog } from '../parts/dialog';
import { Form } from '../parts/form';
import { explain } from '../parts/problem';
import { t } from '../text';

const LIST_MS = 5000;
const PAGE = 100;

interface Props {
  /** Without one: the staff's list. */
  channel?: string;
  /** It changes when the list may have. */
  turn?: number;
  changed?(): void;
}

export const keptUntil = (ms: number) => t.keptUntil(`${day(ms)}, ${timeOfDay(ms)}`);

/** undefined: a request has failed. */
async function load(path: string, pages: number) {
  const items: TrashedBroadcast[] = [];
  let after: string | null = '';
  let isIncomplete = false;
  for (let i = 0; i < pages && after !== null; i++) {
    const query: URLSearchParams = new URLSearchParams({
      limit: String(PAGE),
      partial: '1',
      ...(after && { after }),
    });
    const answer = await ask<BroadcastTrash>('GET', `${path}?${query}`);
    if (!answer.ok) return undefined;
    items.push(...answer.value.broadcasts);
    isIncomplete ||= answer.value.incomplete === true;
    after = answer.value.next ?? null;
  }
  return { path, items, isIncomplete, hasMore: after !== null };
}

export function Trash({ channel, turn = 0, changed }: Props) {
  const isStaff = channel === undefined;
  const path = isStaff ? '/api/admin/trash/broadcasts' : `/api/channels/${channel}/trash`;
  const [pages, setPages] = useState(1);
  const [doomed, doom] = useState<TrashedBroadcast>();
  const { value, again } = useLoaded(
    () => load(path, pages),
    `${path} ${turn} ${pages}`,
    LIST_MS,
    undefined,
    true,
  );
  const pathOf = (x: TrashedBroadcast) =>
    `/api/${isStaff ? 'admin/' : ''}channels/${x.channel}/trash/${x.broadcast}` as const;
  const finish = (text: string) => {
    toast(text);
    doom(undefined);
    again();
    changed?.();
  };
  const restore = async (x: TrashedBroadcast) => {
    const result = x.draft ? t.draftAudience : await resultOf(x.channel, x.audience);
    if (!confirm(t.restoreSure(result))) return;
    const answer = await ask('POST', `${pathOf(x)}/restore`, {});
    finish(answer.ok ? t.restored : explain(answer));
  };
  if (value?.path !== path || (value.items.length === 0 && !value.isIncomplete)) return null;
  return (
    <section class="box" aria-label={t.trash}>
      <h2>{t.trash}</h2>
      {value.isIncomplete && <p class="muted">{t.trashIncomplete}</p>}
      <ul class="list">
        {value.items.map((x) => (
          <li key={x.broadcast} class="wrap">
            <div class="grow">
              <strong>
                <bdi>{x.title || x.channel}</bdi>
              </strong>
              <p class="muted small num">
                {isStaff && (
                  <>
                    <bdi>{x.channel}</bdi> ·{' '}
                  </>
                )}
                {day(x.started_ms)} · {clock(x.duration_ms / 1000)} · {keptUntil(x.until_ms)}
                {x.by_staff && ` · ${t.removedByStaff}`}
              </p>
            </div>
            {(isStaff || !x.by_staff) && (
              <button type="button" class="btn" onClick={() => void restore(x)}>
                {t.restoreIt}
              </button>
            )}
            <button type="button" class="btn danger" onClick={() => doom(x)}>
              {t.eraseNow}
            </button>
          </li>
        ))}
      </ul>
      {value.hasMore && (
        <button type="button" class="btn" onClick={() => setPages(pages + 1)}>
          {t.more}
        </button>
      )}
      {doomed && (
        <Dialog title={t.deleteBroadcast} close={() => doom(undefined)}>
          <Form
            method="DELETE"
            path={pathOf(doomed)}
            button={t.deleteForever}
            done={() => finish(t.deleted)}
          >
            <p>{t.deleteBroadcastSure}</p>
            <p>{t.reachesReruns}</p>
          </Form>
        </Dialog>
      )}
    </section>
  );
}
