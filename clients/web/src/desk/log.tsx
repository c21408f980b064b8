// The moderation log, and undoing a moderator's actions in a time range.
import { useState } from 'preact/hooks';
import type { Action } from 'weir-client/chat/events';
import { askRoom, useEvents, type InRoom } from '../chat/hooks';
import { nameOf } from '../chat/text';
import { Dialog } from '../parts/dialog';
import { Field } from '../parts/field';
import { CustomForm, type Values } from '../parts/form';
import { List } from '../parts/list';
import { t } from '../text';
import { Actions } from './actions';

const MINUTE_MS = 60_000;

function localTime(ms: number): string {
  return new Date(ms - new Date(ms).getTimezoneOffset() * MINUTE_MS).toISOString().slice(0, 16);
}

function UndoRange({ room, names, close }: InRoom & { names: string[]; close(): void }) {
  const undo = ({ moderator, from = '', to = '' }: Values) =>
    askRoom(
      room,
      {
        type: 'undo',
        moderator: nameOf(moderator),
        from: Date.parse(from),
        to: to === '' ? 0 : Date.parse(to) + MINUTE_MS - 1,
      },
      'moderator',
    );
  return (
    <Dialog title={t.undoRange} close={close}>
      <CustomForm button={t.undo} send={undo} done={close}>
        <p>{t.undoRangeText}</p>
        <Field
          label={t.badges.moderator}
          name="moderator"
          list="moderators"
          required
          autocapitalize="none"
        />
        <datalist id="moderators">
          {[...new Set(names)].map((name) => (
            <option key={name} value={name} />
          ))}
        </datalist>
        <label class="field">
          {t.timeFrom}
          <input
            type="datetime-local"
            name="from"
            required
            defaultValue={localTime(room.now() - 60 * MINUTE_MS)}
          />
        </label>
        <label class="field">
          {t.timeTo}
          <input type="datetime-local" name="to" />
        </label>
      </CustomForm>
    </Dialog>
  );
}

export function Log({ room }: InRoom) {
  const [isUndoing, undoing] = useState(false);
  const list = useEvents<Action>(room, { type: 'log', limit: 20 });
  return (
    <section class="box stack">
      <div class="row wrap">
        <h2 class="grow">{t.whatWasDone}</h2>
        <button type="button" class="btn" onClick={() => undoing(true)}>
          {t.undoRange}
        </button>
      </div>
      <List list={list} empty={t.nothingYet}>
        {(items) => <Actions room={room} items={items} />}
      </List>
      {isUndoing && (
        <UndoRange
          room={room}
          names={list.items?.map((a) => a.by) ?? []}
          close={() => undoing(false)}
        />
      )}
    </section>
  );
}
