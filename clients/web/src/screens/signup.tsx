import { useLoaded, useTitle } from '../app/hooks';
import { go, type Place } from '../app/router';
import { loggedIn } from '../app/session';
import { brand } from '../brand/brand';
import { Consent, withConsent } from '../brand/consent';
import { site } from '../net/api';
import { Field, PasswordField } from '../parts/field';
import { Form } from '../parts/form';
import { Icon } from '../parts/icon';
import { Quay } from '../parts/quay';
import { t } from '../text';
import { nextPage } from './login';

export default function Signup({ query }: Place) {
  useTitle(t.signUp);
  const known = useLoaded(site, 'site').value;
  const invitation = query.get('invitation') ?? '';
  const isProvider = query.has('provider');
  const isSetup = query.has('setup');
  const isRefused = known && !isProvider && !isSetup && invitation === '' && known.signup !== 'open';
  return (
    <Quay title={isProvider ? t.chooseName : t.signUpTitle}>
      {isRefused && <p class="note warn"><Icon name="info" /><span>{t.signupModes[known.signup]}</span></p>}
      <Form path="/api/signup" button={t.signUp} fixed={invitation ? { invitation } : {}} prepare={withConsent} done={(answer) => void loggedIn(answer).then(() => go(nextPage(query, '/-/account')))}>
        <Field label={t.name} hint={t.nameHint} name="name" autocomplete="username" autocapitalize="none" spellcheck={false} required autofocus
          defaultValue={query.get('name') ?? ''} />
        {!isProvider && <PasswordField label={t.password} hint={t.passwordHint} name="password" autocomplete="new-password" required />}
        {!isProvider && <Field label={<>{t.email} <span class="muted">{t.optional}</span></>} hint={t.emailHint} name="email" type="email" autocomplete="email" />}
        {isSetup && <Field label={t.setupCode} hint={<>{t.setupCodeHint} <code>weir user setup-code</code></>} name="setup_code" autocomplete="off" required />}
        {known?.signup === 'invitation' && invitation === '' && !isSetup && <Field label={t.invitation} name="invitation" autocomplete="off" />}
        <Consent pages={(known?.settings ?? brand.value).pages} />
      </Form>
      <p><a href={`/-/login${location.search}`}>{t.haveAccount}</a></p>
    </Quay>
  );
}
