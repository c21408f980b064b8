// Starts a poll or a prediction.
import { span } from '../../app/format';
import { Field, TextField } from '../../parts/field';
import { CustomForm, type Values } from '../../parts/form';
import { t } from '../../text';
import { askRoom, type InRoom } from '../hooks';
import { oneLine } from '../text';

const DURATIONS_S = [60, 120, 300, 600, 1800];

export function PollForm({ room, close }: InRoom & { close(): void }) {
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
  return (
    <CustomForm button={false} send={start} done={close}>
      <Field label={t.question} name="title" required maxLength={100} dir="auto" />
      <TextField label={t.answers} name="options" rows={3} required />
      <div class="row wrap">
        <select class="round" name="seconds" aria-label={t.duration}>
          {DURATIONS_S.map((s) => (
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
  );
}
