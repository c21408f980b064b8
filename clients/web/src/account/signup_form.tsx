// The form that creates an account. With a group's invitation, it leads to the group's channel.
import { go } from '../app/router';
import { loggedIn } from '../app/session';
import { takeWish } from '../app/wish';
import { brand } from '../brand/brand';
import { Consent, withConsent } from '../brand/consent';
import { ask, type LoggedIn, type Site } from '../net/api';
import { Field, PasswordField } from '../parts/field';
import { CustomForm, type Values } from '../parts/form';
import { invalid } from '../parts/problem';
import { nextPage } from '../screens/login';
import { t } from '../text';
import { faultOfName } from './user_name';

interface Props {
  known?: Partial<Site>;
  invitation: string;
  query: URLSearchParams;
}

function SetupCode() {
  const hint = (
    <>
      {t.setupCodeHint} <code>weir user setup-code</code>
    </>
  );
  return <Field label={t.setupCode} hint={hint} name="setup_code" autocomplete="off" required />;
}

export function joinPath(code: string): string {
  return `/-/join?invitation=${encodeURIComponent(code)}`;
}

export function SignupForm({ known, invitation, query }: Props) {
  const isProvider = query.has('provider');
  const isSetup = query.has('setup');
  const done = async (answer: LoggedIn) => {
    takeWish('invitation');
    await loggedIn(answer);
    if (answer.joined === undefined) return go(nextPage(query, '/-/account'));
    takeWish('page');
    go(answer.joined ? `/${answer.channel ?? ''}` : joinPath(invitation), 'replace');
  };
  const send = async (values: Values) => {
    const name = values.name?.trim() ?? '';
    const fault = faultOfName(name);
    if (fault) return invalid('name', fault);
    const body = { ...(invitation !== '' && { invitation }), ...withConsent(values), name };
    const answer = await ask('POST', '/api/signup', body);
    if (answer.ok) return answer;
    if (answer.code === 'reserved') return invalid('name', t.apiErrors.reserved);
    return answer.code === 'exists' ? invalid('name', t.nameTaken(name)) : answer;
  };
  return (
    <CustomForm button={t.signUp} send={send} done={(answer) => void done(answer)} isDisposable>
      <Field
        label={t.userName}
        hint={t.nameHint}
        name="name"
        autocomplete="username"
        autocapitalize="none"
        spellcheck={false}
        required
        autofocus
        defaultValue={query.get('name') ?? ''}
      />
      {!isProvider && (
        <PasswordField
          label={t.password}
          hint={t.passwordHint}
          name="password"
          autocomplete="new-password"
          required
        />
      )}
      {!isProvider && (
        <Field
          label={
            <>
              {t.email} <span class="muted">{t.optional}</span>
            </>
          }
          hint={t.emailHint}
          name="email"
          type="email"
          autocomplete="email"
        />
      )}
      {isSetup && <SetupCode />}
      {known?.signup === 'invitation' && invitation === '' && !isSetup && (
        <Field label={t.invitation} name="invitation" autocomplete="off" />
      )}
      <Consent pages={(known?.settings ?? brand.value).pages} />
    </CustomForm>
  );
}
