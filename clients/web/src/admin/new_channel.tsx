// An operator gives a user a channel. On some sites that is the only way to get one.
import { useState } from 'preact/hooks';
import { toast } from '../app/toast';
import { Dialog } from '../parts/dialog';
import { Field } from '../parts/field';
import { Form, type Values } from '../parts/form';
import { Icon } from '../parts/icon';
import { t } from '../text';

function prepare({ owner, name = owner }: Values) {
  return { owner: String(owner).trim().toLowerCase(), name: String(name).trim().toLowerCase() };
}

export function NewChannel({ done }: { done(): void }) {
  const [isOpen, open] = useState(false);
  const finish = () => {
    toast(t.saved);
    open(false);
    done();
  };
  return (
    <>
      <button type="button" class="btn" onClick={() => open(true)}>
        <Icon name="plus" />
        {t.newChannel}
      </button>
      {isOpen && (
        <Dialog title={t.newChannel} close={() => open(false)}>
          <Form path="/api/admin/channels" button={t.save} prepare={prepare} done={finish}>
            <Field label={t.channelOwner} name="owner" autocapitalize="none" required />
            <Field label={t.name} hint={t.newChannelHint} name="name" autocapitalize="none" />
          </Form>
        </Dialog>
      )}
    </>
  );
}
