import { SignupForm } from '../account/signup_form';
import { useLoaded, useTitle } from '../app/hooks';
import type { Place } from '../app/router';
import { readWish } from '../app/wish';
import { site } from '../net/api';
import { Icon } from '../parts/icon';
import { Quay } from '../parts/quay';
import { t } from '../text';

export default function Signup({ query }: Place) {
  useTitle(t.signUp);
  const known = useLoaded(site, 'site').value;
  const isProvider = query.has('provider');
  const invitation = query.get('invitation') ?? readWish('invitation');
  const isSetup = query.has('setup');
  const isRefused =
    known && !isProvider && !isSetup && invitation === '' && known.signup !== 'open';
  return (
    <Quay title={isProvider ? t.chooseName : t.signUpTitle}>
      {isRefused && (
        <p class="note warn">
          <Icon name="info" />
          <span>{t.signupModes[known.signup]}</span>
        </p>
      )}
      {readWish('purchase') && <p class="muted">{t.accountToBuy}</p>}
      <SignupForm known={known} invitation={invitation} query={query} />
      <p>
        <a href={`/-/login${location.search}`}>{t.haveAccount}</a>
      </p>
    </Quay>
  );
}
