// Tells the staff that something is wrong with a channel, a broadcast or a clip.
import { useState } from 'preact/hooks';
import { expectedUser } from '../app/session';
import { toast } from '../app/toast';
import { t } from '../text';
import { Dialog } from './dialog';
import { Field } from './field';
import { Form } from './form';
import { Icon } from './icon';

export function ReportButton(about: { channel: string; broadcast?: string; clip?: string }) {
  const [isOpen, open] = useState(false);
  const done = () => {
    toast(t.reported);
    open(false);
  };
  return (
    <>
      <button
        type="button"
        class="ib"
        aria-label={t.report}
        title={t.report}
        onClick={() => open(true)}
      >
        <Icon name="flag" />
      </button>
      {isOpen && (
        <Dialog title={t.report} close={() => open(false)}>
          <Form
            path={expectedUser() === undefined ? '/api/reports/anonymous' : '/api/reports'}
            fixed={about}
            button={t.send}
            done={done}
          >
            <Field label={t.reportWhy} name="reason" dir="auto" required autofocus />
          </Form>
        </Dialog>
      )}
    </>
  );
}
