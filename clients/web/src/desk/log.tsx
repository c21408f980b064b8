// The moderation log, and undoing a moderator's actions in a time range.
import { useState } from 'preact/hooks';
import type { Action, Page } from '../chat/events';
import { submitted, useAct, useList, type InRoom } from '../chat/hooks';
import { nameOf } from '../chat/text';
import { Dialog } from '../parts/dialog';
import { Field } from '../parts/field';
import { t } from '../text';
import { Actions } from './actions';

const MINUTE_MS = 60_000;

function localTime(ms: number): string {
  return new Date(ms - new Date(ms).getTimezoneOffset() * MINUTE_MS).toISOString().slice(0, 16);
}

function UndoRange({ room, names, close }: InRoom & { names: string[]; close(): void }) {
  const { act, problem } = useAct(room);
  const undo = submitted(async ({ moderator, from = '', to = '' }) => {
    if (await act({ type: 'undo', moderator: nameOf(moderator), from: Date.parse(from), to: to === '' ? 0 : Date.parse(to) + MINUTE_MS - 1 })) close();
  });
  return (
    <Dialog title={t.undoRange} close={close}>
      <form class="stack" onSubmit={undo}>
        <p>{t.undoRangeText}</p>
        <Field label={t.badges.moderator} name="moderator" list="moderators" required autocapitalize="none" />
        <datalist id="moderators">{[...new Set(names)].map((name) => <option key={name} value={name} />)}</datalist>
        <label class="field">{t.timeFrom}<input type="datetime-local" name="from" required defaultValue={localTime(room.now() - 60 * MINUTE_MS)} /></label>
        <label class="field">{t.timeTo}<input type="datetime-local" name="to" /></label>
        {problem}
        <button class="btn main">{t.undo}</button>
      </form>
    </Dialog>
  );
}

export function Log({ room }: InRoom) {
  const [before, turn] = useState<number[]>([]);
  const [isUndoing, undoing] = useState(false);
  const page = useList<Page<Action>>(room, { type: 'log', before: before[0], limit: 20 });
  const items = page?.items ?? [];
  return (
    <section class="box stack">
      <div class="row wrap"><h2 class="grow">{t.whatWasDone}</h2><button type="button" class="btn" onClick={() => undoing(true)}>{t.undoRange}</button></div>
      {page && items.length === 0 && <p class="muted">{t.nothingYet}</p>}
      <Actions room={room} items={items} />
      {before.length > 0 && <button type="button" class="btn" onClick={() => turn(before.slice(1))}>{t.previous}</button>}
      {page?.more && <button type="button" class="btn" onClick={() => turn([items[items.length - 1]!.offset, ...before])}>{t.next}</button>}
      {isUndoing && <UndoRange room={room} names={items.map((a) => a.by)} close={() => undoing(false)} />}
    </section>
  );
}
