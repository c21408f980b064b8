// What a visitor needs in order to watch a protected channel or broadcast, or a private site.
import { useLoaded, useTitle } from '../app/hooks';
import { logInPath, me } from '../app/session';
import { Welcome } from '../brand/parts';
import { keepTicket, obtainTicket } from '../net/access';
import type { Issued } from '../net/api';
import { forgetRefusals, type Refusal } from '../net/tickets';
import { Empty } from '../parts/empty';
import { PasswordField } from '../parts/field';
import { Form } from '../parts/form';
import { SupportButtons } from '../parts/subscribe';
import { t } from '../text';
import { logInForFrame } from './frame_login';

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
  return audience === 'subscribers' ? t.needsTier(tier) : (t.audienceNeeds[audience] ?? '');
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

export function RefusedNotice({ why, isBare, level }: Props & { level: 1 | 2 }) {
  const { channel, audience } = why;
  const user = me.value?.user;
  return (
    <Empty title={titleOf(why)} level={level}>
      <p>{needOf(why)}</p>
      {audience === 'password' && <Password why={why} />}
      {audience === 'subscribers' && user !== undefined && !isBare && level === 1 && (
        <SupportButtons channel={channel} title={channel} onlySubscribes />
      )}
      {user === undefined && (
        <a
          class={audience === 'password' ? 'btn' : 'btn main'}
          href={isBare ? `/${channel}` : logInPath()}
          target={isBare ? '_blank' : undefined}
          onClick={isBare ? logInForFrame : undefined}
        >
          {t.logIn}
        </a>
      )}
    </Empty>
  );
}

export function RefusedScreen({ why, isBare }: Props) {
  const { channel, broadcast } = why;
  const user = me.value?.user;
  useTitle(titleOf(why));
  // An invitation or a payment may arrive meanwhile.
  const tryAgain = async () => {
    if (user === undefined || channel === '') return;
    if (await obtainTicket(channel, { broadcast })) forgetRefusals();
  };
  useLoaded(tryAgain, `${channel} ${user}`, AGAIN_MS);
  return (
    <main class="page" id="main" tabIndex={-1}>
      {channel === '' && !isBare && <Welcome isEntrance />}
      <RefusedNotice why={why} isBare={isBare} level={1} />
    </main>
  );
}
