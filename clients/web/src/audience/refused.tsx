// What a visitor needs in order to watch a protected channel or broadcast, or a private site.
import { useEffect } from 'preact/hooks';
import { useLoaded, useTitle } from '../app/hooks';
import { address, placeOf } from '../app/router';
import { expectedUser, logInPath, me } from '../app/session';
import { Welcome } from '../brand/parts';
import { Frame, LeaveButton, Scrolled } from '../embed/frame';
import { keepTicket, obtainTicket } from '../net/access';
import { channel as loadChannel, type Issued } from '../net/api';
import { forgetRefusals, type Refusal, type Subject } from '../net/tickets';
import { Empty } from '../parts/empty';
import { PasswordField } from '../parts/field';
import { Form } from '../parts/form';
import { useThanks } from '../parts/thanks';
import { t } from '../text';
import { needsTierText } from '../tiers/names';
import { loadOffer } from '../tiers/offer';
import { Paywall } from '../tiers/paywall';
import { logInForFrame } from './frame_login';
import { pastOf } from './past';

const AGAIN_MS = 5000;

function Password({ why: { channel, broadcast } }: { why: Refusal }) {
  const enter = async ({ ticket }: Issued) => {
    if (ticket) await keepTicket(channel, ticket);
    forgetRefusals();
  };
  return (
    <Form
      path={`/api/channels/${channel}/ticket`}
      fixed={{ broadcast }}
      button={t.watchProtected}
      isDisposable
      done={(issued) => void enter(issued)}
    >
      <PasswordField
        label={broadcast === undefined ? t.watchPassword : t.broadcastPassword}
        name="password"
        autocomplete="off"
        required
      />
      {broadcast !== undefined && broadcast !== 'live' && (
        <p class="muted small">{t.earlierPassword}</p>
      )}
    </Form>
  );
}

function needOf({ channel, audience, tier }: Refusal): string {
  if (channel === '') return t.siteIsPrivate;
  return audience === 'subscribers'
    ? needsTierText(channel, tier)
    : (t.audienceNeeds[audience] ?? '');
}

function titleOf({ channel, broadcast }: Refusal): string {
  if (channel === '') return t.privateSite;
  if (broadcast === undefined) return t.protectedChannel;
  return broadcast === 'live' ? t.protectedLive : t.protectedRecording;
}

interface Props {
  why: Refusal;
  isBare: boolean;
}

function LogIn({ why, isBare, isMain }: Props & { isMain: boolean }) {
  if (me.value) return null;
  return (
    <a
      class={isMain ? 'btn main' : 'btn'}
      href={isBare ? `/${why.channel}` : logInPath()}
      target={isBare ? '_blank' : undefined}
      onClick={isBare ? logInForFrame : undefined}
    >
      {t.logIn}
    </a>
  );
}

/** null: there is nothing to buy. undefined: not known yet. */
function useOffer({ channel, audience }: Refusal, video: Subject) {
  const load = async () => {
    if (audience !== 'subscribers') return null;
    const answer = await loadOffer(channel, video);
    if (!answer.ok && [401, 403, 404].includes(answer.status)) return null;
    if (!answer.ok) throw new Error(answer.message); // it is asked for again
    return answer.value.prices.length > 0 ? answer.value : null;
  };
  const key = JSON.stringify([channel, audience, video, expectedUser()]);
  const { value, failed, again } = useLoaded(load, key);
  // A stream may have begun meanwhile. Polling would send all refused viewers to the nodes.
  useEffect(() => {
    window.addEventListener('focus', again);
    return () => window.removeEventListener('focus', again);
  }, []);
  return failed ? null : value;
}

export function RefusedNotice({ why, isBare, level }: Props & { level: 1 | 2 }) {
  const place = placeOf(address.value);
  const offer = useOffer(why, pastOf(place));
  if (offer === undefined) return null;
  if (offer && offer.video_tier !== null) {
    return (
      <Paywall why={why} offer={offer} place={place} level={level}>
        <LogIn why={why} isBare={isBare} isMain={false} />
      </Paywall>
    );
  }
  return (
    <Empty title={titleOf(why)} level={level}>
      <p>{offer ? t.notForSale : needOf(why)}</p>
      {offer && !isBare && <a href={`/${why.channel}`}>{why.channel}</a>}
      {why.audience === 'password' && <Password why={why} />}
      <LogIn why={why} isBare={isBare} isMain={why.audience !== 'password'} />
    </Empty>
  );
}

function RefusedFrame({ why }: { why: Refusal }) {
  const { name, query } = placeOf(address.value);
  const isChannelOpen = why.channel !== '' && why.broadcast !== undefined;
  const channel = useLoaded(
    async () => (isChannelOpen ? loadChannel(name) : undefined),
    name,
  ).value;
  const tools = isChannelOpen && query.has('video') && <LeaveButton label={t.leaveVideo} />;
  return (
    <Frame name={name} channel={channel} page={`/${name}`} tools={tools} hasHeading>
      <Scrolled>
        <RefusedNotice why={why} isBare level={1} />
      </Scrolled>
    </Frame>
  );
}

export function RefusedScreen({ why, isBare }: Props) {
  const { channel, broadcast } = why;
  const user = me.value?.user;
  useTitle(titleOf(why));
  useThanks(new URLSearchParams(location.search));
  // An invitation or a payment may arrive meanwhile.
  const tryAgain = async () => {
    if (user === undefined || channel === '') return;
    if (await obtainTicket(channel, { broadcast })) forgetRefusals();
  };
  useLoaded(tryAgain, `${channel} ${user}`, AGAIN_MS);
  if (isBare) return <RefusedFrame why={why} />;
  return (
    <main class="page" id="main" tabIndex={-1}>
      {channel === '' && <Welcome isEntrance />}
      <RefusedNotice why={why} isBare={false} level={1} />
    </main>
  );
}
