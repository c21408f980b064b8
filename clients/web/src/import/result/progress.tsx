// A running task of the import.
import { since } from '../../app/format';
import { SlicedRows } from '../../parts/sliced_rows';
import { size } from '../../storage/size';
import { t } from '../../text';
import { Note, Remarks } from '../parts';
import type { Item } from '../run/item';
import type { Run } from '../run/run';
import type { Session } from '../session';
import { failureOf } from '../wording';

function statusOf(item: Item): string {
  if (item.state === 'converting') return t.uploadConvertingInQueue(item.percent);
  return failureOf(item) ?? t.uploadSent(size(item.sent), size(item.video.file?.size ?? 0));
}

function Sending({ run }: { run: Run; turn: number }) {
  const ended = run.itemsIn('done', 'failed', 'trashed').length;
  const msLeft = run.pace?.msLeft;
  const active = [
    ...run.itemsIn('sending'),
    ...run.itemsIn('failed'),
    ...run.itemsIn('converting'),
  ];
  return (
    <>
      <p class="num">
        <strong>{t.importProgress(ended, run.items.length)}</strong>
        {msLeft !== undefined && ` · ${t.importTimeLeft(since(0, msLeft))}`}
      </p>
      <p class="muted small">{t.importKeepOpen}</p>
      <SlicedRows name="importing" items={active}>
        {(item) => (
          <li key={item.video.source}>
            <div class="grow">
              <bdi>{item.video.title}</bdi>
              <Remarks texts={[statusOf(item)]} />
            </div>
          </li>
        )}
      </SlicedRows>
    </>
  );
}

export function Progress({ session, turn }: { session: Session; turn: number }) {
  const run = session.run.value;
  if (!run?.task) return null;
  const isSending = run.task === 'sending';
  return (
    <>
      <div class="row">
        <progress
          aria-label={t.importSteps[run.task]}
          {...(isSending && { value: run.pace?.share ?? 0 })}
        />
        <button type="button" class="btn" onClick={() => run.stop()}>
          {t.importStop}
        </button>
      </div>
      {run.wait && <Note>{t.importWaits[run.wait]}</Note>}
      {isSending && <Sending run={run} turn={turn} />}
    </>
  );
}
