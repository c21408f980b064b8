// Sets the day on which a recording was filmed.
import { useState } from 'preact/hooks';
import type { Broadcast } from '../net/api';
import { Dialog } from '../parts/dialog';
import { Field } from '../parts/field';
import { Form, type Values } from '../parts/form';
import { t } from '../text';

interface Props {
  channel: string;
  broadcast: Broadcast;
  changed: () => void;
}

function localDay(ms: number): string {
  return new Date(ms - new Date(ms).getTimezoneOffset() * 60_000).toISOString().slice(0, 10);
}

function atLocalNoon({ date }: Values) {
  return { date: date ? new Date(`${date}T12:00`).toISOString().replace('.000', '') : '' };
}

export function DateButton({ channel, broadcast, changed }: Props) {
  const [isOpen, open] = useState(false);
  const path = `/api/channels/${channel}/broadcasts/${broadcast.broadcast}/details` as const;
  const done = () => {
    open(false);
    changed();
  };
  return (
    <>
      <button type="button" class="btn" onClick={() => open(true)}>
        {t.recordingDate}
      </button>
      {isOpen && (
        <Dialog title={t.recordingDate} close={() => open(false)}>
          <Form method="PUT" path={path} prepare={atLocalNoon} button={t.save} done={done}>
            <Field
              label={t.recordedOn}
              hint={t.recordedOnHint}
              name="date"
              type="date"
              min="1800-01-02"
              max={localDay(Date.now())}
              defaultValue={localDay(broadcast.date_ms ?? broadcast.started_ms)}
            />
          </Form>
        </Dialog>
      )}
    </>
  );
}
