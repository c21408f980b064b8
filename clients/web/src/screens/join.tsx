// An invitation link. It signs a visitor up or in, joins the group, and opens its channel.
import { useEffect, useState } from 'preact/hooks';
import { joinPath, SignupForm } from '../account/signup_form';
import { useLoaded, useTitle } from '../app/hooks';
import { go, type Place } from '../app/router';
import { logInPath, me } from '../app/session';
import { keepWish, takeWish } from '../app/wish';
import { ask, type InvitationOffer, site } from '../net/api';
import { Problem, type Why } from '../parts/problem';
import { Quay } from '../parts/quay';
import { t } from '../text';

interface Props {
  code: string;
  offer: InvitationOffer;
}

function Visitor({ code, offer }: Props) {
  const known = useLoaded(site, 'site').value;
  const remember = () => keepWish('invitation', offer.used_up ? '' : code);
  const leaveForProvider = () => {
    remember();
    keepWish('page', joinPath(code));
  };
  const needsAccount = known && !offer.signs_up && known.signup !== 'provider';
  return (
    <>
      {offer.used_up && <p class="note warn">{t.linkUsedUp}</p>}
      {!offer.used_up && needsAccount && <p class="note warn">{t.linkNeedsAccount}</p>}
      {!offer.used_up && offer.signs_up && (
        <SignupForm known={known} invitation={code} query={new URLSearchParams()} />
      )}
      {known?.provider && (
        <a class="btn full" href="/api/oidc/login" onClick={leaveForProvider}>
          {t.logInWith(known.provider)}
        </a>
      )}
      <p>
        <a href={logInPath()} onClick={remember}>
          {t.haveAccount}
        </a>
      </p>
    </>
  );
}

/** Joining shows the user's name to the group's owner, so a link alone must not cause it. */
function User({ code, offer, name }: Props & { name: string }) {
  const [problem, report] = useState<Why>();
  const join = async () => {
    const answer = await ask('POST', '/api/me/memberships', { invitation: code });
    if (answer.ok) go(`/${answer.value.channel}`, 'replace');
    else report(answer);
  };
  useEffect(() => {
    const wasChosen = takeWish('invitation') === code;
    if (offer.group === '') go('/-/account', 'replace');
    else if (wasChosen) void join();
  }, [code]);
  return (
    <>
      {problem && <Problem why={problem} />}
      <button type="button" class="btn main full" onClick={() => void join()}>
        {t.joinAs(name)}
      </button>
    </>
  );
}

export default function Join({ query }: Place) {
  // Without the end of the sentence that the link stood in.
  const code = /[0-9a-f]{32}/.exec(query.get('invitation')?.toLowerCase() ?? '')?.[0] ?? 'none';
  const answer = useLoaded(
    () => ask<InvitationOffer>('GET', `/api/invitations/${code}`),
    code,
  ).value;
  const offer = answer?.ok ? answer.value : undefined;
  const user = me.value;
  useTitle(t.invitation);
  return (
    <Quay title={offer?.group ? t.joinGroup(offer.group) : t.invitation}>
      {answer?.ok === false &&
        (answer.status === 404 ? <p class="note warn">{t.linkEnded}</p> : <Problem why={answer} />)}
      {offer?.owner && <p class="muted">{t.groupOf(offer.owner)}</p>}
      {offer && user === null && <Visitor code={code} offer={offer} />}
      {offer && user && <User code={code} offer={offer} name={user.user} />}
    </Quay>
  );
}
