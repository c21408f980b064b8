// The windows that open from the chat.
import { span } from '../app/format';
import { useLoaded } from '../app/hooks';
import { Dialog } from '../parts/dialog';
import { Field, TextField } from '../parts/field';
import { CustomForm, type Values } from '../parts/form';
import { t } from '../text';
import { Bans } from './bans';
import { Card } from './card';
import { askRoom, useAct, type InRoom } from './hooks';
import { Picker } from './picker';
import { Rules } from './rules';
import { Help } from './slash/help';
import { nameOf, oneLine } from './text';

const CONTEST_S = [60, 120, 300, 600, 1800];

interface Props extends InRoom {
  insert(text: string): void;
  announce(text: string): void;
  unban(user: string): void;
  report(user: string, offset: number): void;
  /** The screen shows cards itself. */
  hasCards: boolean;
}

function Preferences({ room, close }: InRoom & { close(): void }) {
  const { act, problem } = useAct(room);
  const you = room.you.value;
  const change = (command: object) => void act(command).then(() => room.load());
  return (
    <>
      <Rules room={room} />
      <p>{t.pointsText}</p>
      <label class="field">
        {t.nameColor}
        <input
          type="color"
          value={you?.color || '#0f766e'}
          onChange={(e) => change({ type: 'color', color: e.currentTarget.value })}
        />
      </label>
      <ul class="list">
        {you?.muted.map((user) => (
          <li key={user}>
            <bdi class="grow">{user}</bdi>
            <button
              type="button"
              class="btn"
              aria-label={`${t.unmute}: ${user}`}
              onClick={() => change({ type: 'mute', user, on: false })}
            >
              {t.unmute}
            </button>
          </li>
        ))}
      </ul>
      <button
        type="button"
        class="btn danger"
        onClick={() => {
          if (confirm(t.purgeOwnSure))
            void act({ type: 'purge', user: you?.user }).then((ok) => ok && close());
        }}
      >
        {t.purgeOwn}
      </button>
      {problem}
    </>
  );
}

function Tools({ room, announce, close }: Props & { close(): void }) {
  const { act, problem } = useAct(room);
  const run = (command: object) => act(command).then((ok) => ok && close());
  const start = ({ type, title = '', options = '', seconds }: Values) =>
    askRoom(
      room,
      {
        type,
        title: oneLine(title),
        options: options.split('\n').map(oneLine).filter(Boolean),
        seconds: Number(seconds),
      },
      'options',
    );
  const raid = ({ channel }: Values) =>
    askRoom(room, { type: 'raid', channel: nameOf(channel) }, 'channel');
  return (
    <>
      {problem}
      <CustomForm button={false} send={start} done={close}>
        <Field label={t.question} name="title" required maxLength={100} dir="auto" />
        <TextField label={t.answers} name="options" rows={3} required />
        <div class="row wrap">
          <select class="round" name="seconds" aria-label={t.duration}>
            {CONTEST_S.map((s) => (
              <option key={s} value={s}>
                {span(s)}
              </option>
            ))}
          </select>
          <button class="btn main" name="type" value="poll">
            {t.startPoll}
          </button>
          <button class="btn" name="type" value="prediction">
            {t.startPrediction}
          </button>
        </div>
      </CustomForm>
      <CustomForm
        class="inline"
        button={false}
        send={({ text = '' }) => ({ ok: true, value: announce(oneLine(text)) })}
        done={close}
      >
        <Field label={t.announcement} name="text" required maxLength={500} dir="auto" />
        <button class="btn">{t.announce}</button>
      </CustomForm>
      {room.you.value?.role === 'owner' && (
        <CustomForm class="inline" button={false} send={raid} done={close}>
          <Field label={t.raidWhom} name="channel" required autocapitalize="none" />
          <button class="btn">{t.raid}</button>
        </CustomForm>
      )}
      <div class="row wrap">
        <a class="btn" href={`/-/moderate/${room.name}`} onClick={close}>
          {t.moderate}
        </a>
        <button
          type="button"
          class="btn"
          onClick={() => {
            room.dialog.value = 'many';
          }}
        >
          {t.selectMany}
        </button>
        <button
          type="button"
          class="btn"
          onClick={() => {
            room.dialog.value = 'commands';
          }}
        >
          {t.slashCommands}
        </button>
        <button type="button" class="btn danger" onClick={() => void run({ type: 'clear' })}>
          {t.clearChat}
        </button>
      </div>
    </>
  );
}

function Many({ room }: InRoom) {
  const loaded = useLoaded(() => import('../desk/select'), '').value;
  return loaded ? <loaded.SelectMany room={room} /> : <p class="muted">{t.loading}</p>;
}

export function Dialogs(props: Props) {
  const { room } = props;
  const [card, open] = [room.card.value, room.dialog.value];
  const close = () => {
    room.dialog.value = undefined;
  };
  const pick = (text: string) => {
    close();
    props.insert(text);
  };
  if (card && !props.hasCards)
    return (
      <Dialog
        title={card.user}
        close={() => {
          room.card.value = undefined;
        }}
      >
        <Card room={room} {...card} report={props.report} />
      </Dialog>
    );
  if (open === 'picker')
    return (
      <Dialog title={t.emotes} close={close}>
        <Picker room={room} insert={pick} />
      </Dialog>
    );
  if (open === 'preferences')
    return (
      <Dialog title={t.chatSettings} close={close}>
        <Preferences room={room} close={close} />
      </Dialog>
    );
  if (open === 'commands')
    return (
      <Dialog title={t.slashCommands} close={close}>
        <Help room={room} />
      </Dialog>
    );
  if (open === 'bans')
    return (
      <Dialog title={t.bannedUsers} close={close}>
        <Bans room={room} unban={props.unban} />
      </Dialog>
    );
  if (open === 'many')
    return (
      <Dialog title={t.selectMany} close={close}>
        <Many room={room} />
      </Dialog>
    );
  return open === 'tools' ? (
    <Dialog title={t.tools} close={close}>
      <Tools {...props} close={close} />
    </Dialog>
  ) : null;
}
