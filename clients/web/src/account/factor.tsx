// Setting up the second factor, and its recovery codes.
import { useState } from 'preact/hooks';
import { loadMe } from '../app/session';
import type { Factor, FactorSecret, Me } from '../net/api';
import { Dialog } from '../parts/dialog';
import { copy, CopyField, Field } from '../parts/field';
import { Form } from '../parts/form';
import { Icon } from '../parts/icon';
import { QrCode } from '../parts/qr_code';
import { t } from '../text';
import { Proof } from './proof';

interface Props {
  user: Me;
  close(): void;
}

function RecoveryList({ codes, close }: { codes: string[]; close(): void }) {
  return (
    <>
      <p>{t.recoveryText}</p>
      <ul class="codes" dir="ltr" aria-label={t.recoveryCodes}>
        {codes.map((code) => (
          <li key={code}>
            <code>{code}</code>
          </li>
        ))}
      </ul>
      <p class="row wrap">
        <button type="button" class="btn" onClick={() => void copy(codes.join('\n'))}>
          <Icon name="copy" />
          {t.copyThis(t.recoveryCodes)}
        </button>
        <button type="button" class="btn main" onClick={close}>
          {t.done}
        </button>
      </p>
    </>
  );
}

export function NewFactor({ user, close }: Props) {
  const [made, show] = useState<FactorSecret>();
  const [codes, list] = useState<string[]>();
  const confirmed = (answer: Factor) => {
    list(answer.recovery_codes);
    void loadMe();
  };
  return (
    <Dialog title={t.secondFactor} close={close}>
      {!made && (
        <Form path="/api/me/factor" button={t.goOn} done={(secret: FactorSecret) => show(secret)}>
          <p>{t.factorAbout}</p>
          <Proof user={user} />
        </Form>
      )}
      {made && !codes && (
        <>
          <p>{t.factorText}</p>
          <QrCode label={t.scanCode} text={made.url} />
          <CopyField label={t.secret} value={made.secret} />
          <p>
            <a href={made.url}>{t.openApp}</a>
          </p>
          <Form path="/api/me/factor/confirm" button={t.turnOn} done={confirmed}>
            <Field
              label={t.code}
              hint={t.codeHint}
              name="code"
              inputMode="numeric"
              autocomplete="one-time-code"
              required
            />
          </Form>
        </>
      )}
      {codes && <RecoveryList codes={codes} close={close} />}
    </Dialog>
  );
}

export function NewRecoveryCodes({ user, close }: Props) {
  const [codes, list] = useState<string[]>();
  return (
    <Dialog title={t.recoveryCodes} close={close}>
      {codes ? (
        <RecoveryList codes={codes} close={close} />
      ) : (
        <Form
          path="/api/me/factor/recovery"
          button={t.makeNew}
          done={(answer: Factor) => list(answer.recovery_codes)}
        >
          <p>{t.recoveryAbout}</p>
          <Proof user={user} />
        </Form>
      )}
    </Dialog>
  );
}
