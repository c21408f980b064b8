// The moderators' tools.
import { span } from '../../app/format';
import { Field, TextField } from '../../parts/field';
import { CustomForm, type Values } from '../../parts/form';
import { t } from '../../text';
import { askRoom, useAct, type InRoom } from '../hooks';
import { nameOf, oneLine } from '../text';

const CONTEST_S = [60, 120, 300, 600, 1800];

interface Props extends InRoom {
  announce(text: string): void;
}

export function Tools({ room, announce, close }: Props & { close(): void }) {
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
