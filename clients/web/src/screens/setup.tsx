// The page behind the link for the first operator. It creates the account and its channel.
import { useLoaded, useTitle } from '../app/hooks';
import { address, go } from '../app/router';
import { loadMe, loggedIn } from '../app/session';
import { createKey } from '../golive/key';
import { ask, site, type LoggedIn } from '../net/api';
import { Field, PasswordField } from '../parts/field';
import { Form } from '../parts/form';
import { Quay } from '../parts/quay';
import { t } from '../text';

/** The code in the link's fragment, without the end of a sentence that the link stood in. */
function codeOf(href: string): string {
  return /^#([\w-]+)/.exec(new URL(href).hash)?.[1] ?? '';
}

/** After a failure, the next screen offers the missing step as a button. */
async function prepareChannel(answer: LoggedIn): Promise<void> {
  await loggedIn(answer);
  if ((await ask('POST', '/api/channels', {})).ok) {
    await createKey(answer.user);
    await loadMe();
  }
  go('/-/go-live', 'replace');
}

export default function Setup() {
  useTitle(t.setupTitle);
  const known = useLoaded(site, 'site').value;
  const code = codeOf(address.value);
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
        fixed={{ setup_code: code }}
        done={(answer) => void prepareChannel(answer)}
      >
        <Field
          label={t.name}
          hint={t.nameHint}
          name="name"
          autocomplete="username"
          autocapitalize="none"
          spellcheck={false}
          required
          autofocus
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
