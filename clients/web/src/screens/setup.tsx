// The page behind the link for the first operator. It creates the account, and sets up the site.
import { useState } from 'preact/hooks';
import { useLoaded, useTitle } from '../app/hooks';
import { address } from '../app/router';
import { loggedIn } from '../app/session';
import { site, type LoggedIn } from '../net/api';
import { Field, PasswordField } from '../parts/field';
import { Form, type Values } from '../parts/form';
import { Quay } from '../parts/quay';
import { PurposeChoice } from '../setup/choice';
import { OrganisationFields, organisationOf, type Organisation } from '../setup/organisation';
import { Progress } from '../setup/progress';
import { presetOf, type Purpose } from '../setup/purposes';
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
  const [organisation, setOrganisation] = useState<Organisation>();
  const preset = purpose && known && presetOf(purpose, known.signup);
  const signedUp = async (answer: LoggedIn, form: HTMLFormElement) => {
    const values = Object.fromEntries(new FormData(form)) as Values;
    if (values.channel !== undefined) setOrganisation(organisationOf(values));
    await loggedIn(answer);
    setOperator(answer.user);
  };
  if (operator && preset) {
    return (
      <Quay title={t.setupTitle}>
        <Progress preset={preset} user={operator} organisation={organisation} />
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
        done={(answer, form) => void signedUp(answer, form)}
      >
        <PurposeChoice preset={preset} choose={setPurpose} />
        {purpose === 'organisation' && <OrganisationFields />}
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
