// Gives a recording another title.
import { useState } from 'preact/hooks';
import type { Broadcast } from '../net/api';
import { Dialog } from '../parts/dialog';
import { Field } from '../parts/field';
import { Form } from '../parts/form';
import { t } from '../text';

interface Props {
  channel: string;
  broadcast: Broadcast;
  renamed(): void;
}

export function RenameButton({ channel, broadcast, renamed }: Props) {
  const [isOpen, open] = useState(false);
  const path = `/api/channels/${channel}/broadcasts/${broadcast.broadcast}/title` as const;
  const done = () => {
    open(false);
    renamed();
  };
  return (
    <>
      <button type="button" class="btn" onClick={() => open(true)}>
        {t.renameRecording}
      </button>
      {isOpen && (
        <Dialog title={t.renameRecording} close={() => open(false)}>
          <Form method="PUT" path={path} fixed={{ title: '' }} button={t.save} done={done}>
            <Field
              label={t.title}
              name="title"
              maxLength={140}
              dir="auto"
              defaultValue={broadcast.title}
            />
          </Form>
        </Dialog>
      )}
    </>
  );
}
