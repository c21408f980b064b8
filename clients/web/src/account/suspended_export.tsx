// A suspended user can't log in, but can still download the account's data.
import { useState } from 'preact/hooks';
import { saveFile } from '../app/save_file';
import { Dialog } from '../parts/dialog';
import { Field, PasswordField } from '../parts/field';
import { Form } from '../parts/form';
import { Icon } from '../parts/icon';
import { t } from '../text';

function ExportDialog({ close }: { close: () => void }) {
  const [needsCode, askCode] = useState(false);
  const save = (data: object) => {
    saveFile('weir-account.json', JSON.stringify(data), 'application/json');
    close();
  };
  return (
    <Dialog title={t.takeAlong} close={close}>
      <p>{t.takeAlongText}</p>
      <Form
        path="/api/export"
        button={t.download}
        done={save}
        failed={(why) => askCode(needsCode || why.code === 'code_required')}
      >
        <Field
          label={t.nameOrEmail}
          name="name"
          autocomplete="username"
          autocapitalize="none"
          required
        />
        <PasswordField
          label={t.password}
          name="password"
          autocomplete="current-password"
          required
        />
        {needsCode && (
          <Field
            label={t.code}
            hint={t.codeOrRecovery}
            name="code"
            autocapitalize="none"
            autocomplete="one-time-code"
            autofocus
          />
        )}
      </Form>
      <p class="muted small">{t.takeAlongWithoutPassword}</p>
    </Dialog>
  );
}

export function SuspendedExport() {
  const [isOpen, open] = useState(false);
  return (
    <div class="stack">
      <button type="button" class="btn full" onClick={() => open(true)}>
        <Icon name="dl" />
        {t.takeAlong}
      </button>
      {isOpen && <ExportDialog close={() => open(false)} />}
    </div>
  );
}
