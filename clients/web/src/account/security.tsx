// Password, second factor, the log-in of another site, and where the user is logged in.
import { useState } from 'preact/hooks';
import { useLoaded } from '../app/hooks';
import { day } from '../app/format';
import { loadMe, logInReplaced, logOut } from '../app/session';
import { toast } from '../app/toast';
import { ask, site, type Me, type Token } from '../net/api';
import { Dialog } from '../parts/dialog';
import { Field, PasswordField } from '../parts/field';
import { Form } from '../parts/form';
import { Icon } from '../parts/icon';
import { explain } from '../parts/problem';
import { t } from '../text';
import { NewFactor, NewRecoveryCodes } from './factor';
import { NewPasswordForm } from './new_password';
import { Proof } from './proof';
import { tokens } from './tokens';

function Connection({ user }: { user: Me }) {
  const known = useLoaded(site, 'site').value;
  const provider = known?.provider;
  const [needsProof, demand] = useState(false);
  if (!provider) return null;
  const change = async () => {
    const answer = await ask(user.provider ? 'DELETE' : 'POST', '/api/me/oidc');
    if (!answer.ok && answer.code === 'password_required') demand(true);
    else if (!answer.ok) toast(explain(answer));
    else if ('location' in answer.value) location.assign(answer.value.location);
    else await loadMe();
  };
  return (
    <li>
      <Icon name="globe" />
      <div class="grow">
        <strong>{provider}</strong>
        <p class="muted small">
          {user.sso_only ? t.ssoManaged(provider) : t.providerText(provider)}
        </p>
        {known.sso_managed && !user.provider && user.role !== 'operator' && (
          <p class="muted small">{t.ssoReplacesPassword}</p>
        )}
      </div>
      {!user.sso_only && (
        <button type="button" class="btn" onClick={() => void change()}>
          {user.provider ? t.disconnect(provider) : t.connect(provider)}
        </button>
      )}
      {needsProof && (
        <Dialog title={t.connect(provider)} close={() => demand(false)}>
          <Form
            path="/api/me/oidc"
            button={t.goOn}
            done={(answer: { location: string }) => location.assign(answer.location)}
          >
            <Proof user={user} />
          </Form>
        </Dialog>
      )}
    </li>
  );
}

type Change = 'password' | 'factor' | 'remove' | 'recovery';

function LocalLogIn({ user, open }: { user: Me; open: (change: Change) => void }) {
  return (
    <>
      <li>
        <Icon name="lock" />
        <div class="grow">
          <strong>{t.password}</strong>
          <p class="muted small">{t.passwordText}</p>
        </div>
        <button type="button" class="btn" onClick={() => open('password')}>
          {t.change}
        </button>
      </li>
      <li>
        <Icon name="key" class={user.factor ? 'good' : ''} />
        <div class="grow">
          <strong>{t.secondFactor}</strong>
          <p class="muted small">{user.factor ? t.factorOn : t.factorAbout}</p>
        </div>
        <button type="button" class="btn" onClick={() => open(user.factor ? 'remove' : 'factor')}>
          {user.factor ? t.turnOff : t.setUp}
        </button>
      </li>
      {user.factor && (
        <li>
          <Icon name="undo" />
          <div class="grow">
            <strong>{t.recoveryCodes}</strong>
            <p class="muted small">{t.recoveryAbout}</p>
          </div>
          <button type="button" class="btn" onClick={() => open('recovery')}>
            {t.makeNew}
          </button>
        </li>
      )}
    </>
  );
}

export function Security({ user }: { user: Me }) {
  const { value, again } = useLoaded(tokens, 'sessions');
  const [isOpen, open] = useState<Change>();
  const sessions = value?.filter((s) => s.scopes.includes('session')) ?? [];
  const end = async (s: Token) => {
    const answer = await ask('DELETE', `/api/me/tokens/${s.id}`);
    toast(answer.ok ? t.loggedOut : explain(answer));
    await loadMe();
    again();
  };
  return (
    <div class="stack wide-gap">
      <div class="box">
        <ul class="list">
          {!user.sso_only && <LocalLogIn user={user} open={open} />}
          <Connection user={user} />
        </ul>
      </div>
      <div class="box">
        <div class="head">
          <h2>{t.loggedInAt}</h2>
          <button
            type="button"
            class="btn danger"
            onClick={() =>
              void logOut(true).then((done) => {
                if (done) location.assign('/');
              })
            }
          >
            {t.logOutEverywhere}
          </button>
        </div>
        <ul class="list">
          {sessions.map((s) => (
            <li key={s.id}>
              <Icon name="user" />
              <div class="grow">
                <strong>
                  <bdi>{s.name || t.logIn}</bdi>
                </strong>
                <p class="muted small">{t.sinceDay(day(s.created_ms))}</p>
              </div>
              {s.current ? (
                <strong class="good">{t.thisOne}</strong>
              ) : (
                <button type="button" class="btn" onClick={() => void end(s)}>
                  {t.logOut}
                </button>
              )}
            </li>
          ))}
          <li>
            <Icon name="screen" />
            <a href="/-/link">{t.linkTitle}</a>
          </li>
        </ul>
      </div>
      {isOpen === 'factor' && <NewFactor user={user} close={() => open(undefined)} />}
      {isOpen === 'recovery' && <NewRecoveryCodes user={user} close={() => open(undefined)} />}
      {isOpen === 'remove' && (
        <Dialog title={t.secondFactor} close={() => open(undefined)}>
          <Form
            method="DELETE"
            path="/api/me/factor"
            button={t.turnOff}
            done={() => {
              toast(t.factorOff);
              open(undefined);
              void loadMe();
            }}
          >
            <Field
              label={t.code}
              hint={t.codeOrRecovery}
              name="code"
              autocapitalize="none"
              autocomplete="one-time-code"
              required
            />
          </Form>
        </Dialog>
      )}
      {isOpen === 'password' && (
        <Dialog title={t.password} close={() => open(undefined)}>
          <NewPasswordForm
            done={(answer) => {
              toast(t.saved);
              open(undefined);
              void logInReplaced(answer).then(again);
            }}
          >
            {user.has_password && (
              <PasswordField
                label={t.oldPassword}
                name="old"
                autocomplete="current-password"
                required
              />
            )}
            <PasswordField
              label={t.newPassword}
              hint={t.passwordHint}
              name="password"
              autocomplete="new-password"
              required
            />
          </NewPasswordForm>
        </Dialog>
      )}
    </div>
  );
}
