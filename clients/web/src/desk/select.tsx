// Selects many messages or people, and deletes, times out or bans them at once.
import { useEffect, useMemo, useState } from 'preact/hooks';
import { number, span } from '../app/format';
import type { Message } from 'weir-client/chat/events';
import { useTask, type InRoom } from '../chat/hooks';
import { oneLine } from '../chat/text';
import { Field } from '../parts/field';
import { CustomForm, type Values } from '../parts/form';
import { t } from '../text';
import { authorsIn, recentMessages, rowsOf, sendAll, type Progress, type Row } from './bulk';

const TIMEOUTS_S = [60, 600, 3600, 86_400, 604_800];
const USUAL_S = 600;

interface ListProps {
  rows: Row[];
  ids: Set<string>;
  select(ids: Set<string>): void;
}

/** A click with Shift also changes the rows up to the one that was clicked before. */
function List({ rows, ids, select }: ListProps) {
  const [anchor, setAnchor] = useState('');
  const change = (some: Row[], isOn: boolean) => {
    const next = new Set(ids);
    some.forEach(({ id }) => (isOn ? next.add(id) : next.delete(id)));
    select(next);
  };
  const click = (e: MouseEvent, at: number, id: string) => {
    const before = rows.findIndex((row) => row.id === anchor);
    const from = e.shiftKey && before >= 0 ? before : at;
    change(rows.slice(Math.min(from, at), Math.max(from, at) + 1), !ids.has(id));
    setAnchor(id);
  };
  const isAll = rows.length > 0 && rows.every(({ id }) => ids.has(id));
  return (
    <>
      <label class="pick">
        <input type="checkbox" checked={isAll} onClick={() => change(rows, !isAll)} />
        <strong>{t.selectAll(rows.length)}</strong>
      </label>
      <ul class="picks">
        {rows.map(({ id, messages }, at) => (
          <li key={id}>
            <label class="pick">
              <input type="checkbox" checked={ids.has(id)} onClick={(e) => click(e, at, id)} />
              <span class="grow two">
                <strong>{messages[0].user}</strong> <bdi>{messages[0].text}</bdi>
              </span>
              {messages.length > 1 && <span class="mark">{number(messages.length)}</span>}
            </label>
          </li>
        ))}
      </ul>
    </>
  );
}

interface ActionsProps {
  chosen: Row[];
  isByPerson: boolean;
  isBusy: boolean;
  send(commands: object[]): void;
}

function Actions({ chosen, isByPerson, isBusy, send }: ActionsProps) {
  const [time, setTime] = useState(USUAL_S);
  const users = authorsIn(chosen);
  const remove = ({ messages: [m] }: Row) =>
    isByPerson ? { type: 'purge', user: m.user } : { type: 'delete', offset: m.offset };
  const act = ({ reason = '', button }: Values) => {
    const seconds = button === 'ban' ? 0 : time;
    if (button === 'delete') send(chosen.map(remove));
    else if (seconds > 0 || confirm(t.banManySure(users.length))) {
      send(users.map((user) => ({ type: 'ban', user, seconds, reason: oneLine(reason) })));
    }
    return undefined; // the list shows the progress
  };
  const disabled = isBusy || chosen.length === 0;
  // Enter in the reason would press the first button.
  const keepEnter = (e: KeyboardEvent) => e.key === 'Enter' && e.preventDefault();
  return (
    <CustomForm button={false} send={act} isDisposable>
      <div class="inline" onKeyDown={keepEnter}>
        <Field label={t.reason} name="reason" maxLength={125} dir="auto" />
        <select
          aria-label={t.duration}
          value={time}
          onChange={(e) => setTime(Number(e.currentTarget.value))}
        >
          {TIMEOUTS_S.map((s) => (
            <option key={s} value={s}>
              {span(s)}
            </option>
          ))}
        </select>
      </div>
      <div class="row wrap">
        <button class="btn" name="button" value="delete" disabled={disabled}>
          {isByPerson ? t.purge : t.delete} ({number(chosen.length)})
        </button>
        <button class="btn" name="button" value="timeout" disabled={disabled}>
          {t.timeOut} ({number(users.length)})
        </button>
        <button class="btn line danger" name="button" value="ban" disabled={disabled}>
          {t.ban} ({number(users.length)})
        </button>
      </div>
    </CustomForm>
  );
}

/** The list stands still until it is loaded again: a tick must meet the row it was meant for. */
export function SelectMany({ room }: InRoom) {
  const [messages, setMessages] = useState<Message[]>([]);
  const [wanted, want] = useState('');
  const [isByPerson, setByPerson] = useState(false);
  const [ids, select] = useState(new Set<string>());
  const [progress, setProgress] = useState<Progress>();
  const { run, isBusy, problem } = useTask();
  const closing = useMemo(() => new AbortController(), []);
  const load = async () => setMessages(await recentMessages(room));
  useEffect(() => {
    void run(load);
    return () => closing.abort();
  }, []);
  const rows = useMemo(() => rowsOf(messages, wanted, isByPerson), [messages, wanted, isByPerson]);
  const send = (commands: object[]) =>
    void run(async () => {
      await sendAll(room, commands, closing.signal, setProgress);
      select(new Set());
      await load();
    });
  return (
    <>
      <div class="row wrap">
        {[false, true].map((value) => (
          <button
            type="button"
            class="chip"
            aria-pressed={value === isByPerson}
            onClick={() => {
              setByPerson(value);
              select(new Set());
            }}
          >
            {value ? t.users : t.messages}
          </button>
        ))}
        <span class="grow" />
        <button type="button" class="quiet" disabled={isBusy} onClick={() => void run(load)}>
          {t.loadNewest}
        </button>
      </div>
      <label class="field">
        {t.wordOrName}
        <input dir="auto" onInput={(e) => want(e.currentTarget.value)} />
      </label>
      <List rows={rows} ids={ids} select={select} />
      <Actions
        chosen={rows.filter(({ id }) => ids.has(id))}
        isByPerson={isByPerson}
        isBusy={isBusy}
        send={send}
      />
      <p role="status">
        {progress && t.doneOfAll(progress.done, progress.all)}{' '}
        <bdi>{progress?.refusals.slice(0, 3).join('; ')}</bdi>
      </p>
      {problem}
    </>
  );
}
