// The page behind the link for the first operator. It creates the account, and sets up the site.
import { useState } from 'preact/hooks';
import { useLoaded, useTitle } from '../app/hooks';
import { address } from '../app/router';
import { loggedIn } from '../app/session';
import { site, type LoggedIn } from '../net/api';
import { Field, PasswordField } from '../parts/field';
import { Form } from '../parts/form';
import { Quay } from '../parts/quay';
import { PurposeChoice } from '../setup/choice';
import { Progress } from '../setup/progress';
import { presetOf, type Purpose } from '../setup/purposes';
import { tasksOf } from '../setup/tasks';
import { t } from '../text';

/** The code in the link's fragment, without the end of a sentence that the link stood in. */
function codeOf(href: string): string {
  return /^#([\w-]+)/.exec(new URL(href).hash)?.[1] ?? '';
}

export default function Setup() {
  useTitle(t.setupTitle);
  const known = useLoaded(site, 'site').value;
  const code = codeOf(address.value);
  const [purpose, setPurpose] = useState<Purpose>();
  const [operator, setOperator] = useState<string>();
  const preset = purpose && known && presetOf(purpose, known.signup);
  const signedUp = async (answer: LoggedIn) => {
    await loggedIn(answer);
    setOperator(answer.user);
  };
  if (operator && purpose && preset) {
    return (
      <Quay title={t.setupTitle}>
        <Progress tasks={tasksOf(purpose, preset, operator)} />
      </Quay>
    );
  }
  if (known?.setup_used) {
    return (
      <Quay title={t.setupUsed}>
        <p>{t.setupUsedText}</p>
        <a class="btn full" href="/-/login">
          {t.logIn}
        </a>
      </Quay>
    );
  }
  return (
    <Quay title={t.setupTitle}>
      <p>{t.setupText}</p>
      <Form
        path="/api/signup"
        button={t.signUp}
        prepare={({ name, password, setup_code = code }) => ({ name, password, setup_code })}
        isDisposable
        done={(answer) => void signedUp(answer)}
      >
        <PurposeChoice preset={preset} choose={setPurpose} />
        <Field
          label={t.userName}
          hint={t.nameHint}
          name="name"
          autocomplete="username"
          autocapitalize="none"
          spellcheck={false}
          required
        />
        <PasswordField
          label={t.password}
          hint={t.passwordHint}
          name="password"
          autocomplete="new-password"
          required
        />
        {code === '' && (
          <Field
            label={t.setupCode}
            hint={
              <>
                {t.setupCodeHint} <code>weir user setup-code</code>
              </>
            }
            name="setup_code"
            autocomplete="off"
            required
          />
        )}
      </Form>
    </Quay>
  );
}
