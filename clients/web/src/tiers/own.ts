// The user's own subscriptions.
import { useLoaded } from '../app/hooks';
import { me } from '../app/session';
import { readWish, takeWish } from '../app/wish';
import { ask, type Subscription, type SubscriptionList } from '../net/api';
import { siteTime } from '../net/clock';
import { awaitedChannel } from '../parts/thanks';
import { isSelling } from './offer';

const AWAITED_STEP_MS = 3000;

export const isRunning = (own: Subscription) => own.expires_ms > siteTime();

/** Such a plan is changed. A second one would be charged beside it. */
export const hasPlan = (own: Subscription) => own.plan && !own.paused;

export async function subscriptions(channel?: string): Promise<SubscriptionList> {
  const query = channel === undefined ? 'partial=1' : `channel=${channel}`;
  const answer = await ask<SubscriptionList>('GET', `/api/me/subscriptions?${query}`);
  if (!answer.ok) throw new Error(answer.message);
  const present = answer.value.subscriptions.filter((s) => s.renews || s.paused || isRunning(s));
  return { ...answer.value, subscriptions: present };
}

/** `own` is null without one, and undefined until it is known. A new `turn` loads it again. */
export function useOwn(channel: string, turn = false) {
  const user = isSelling ? me.value?.user : undefined;
  const isAwaited = awaitedChannel.value === channel;
  const whose = `${user} ${channel}`;
  const load = async () => {
    const all = user === undefined ? [] : (await subscriptions(channel)).subscriptions;
    const own = all.find((s) => s.channel === channel) ?? null;
    if (own && hasPlan(own) && readWish('paid') === channel) takeWish('paid');
    return { whose, own };
  };
  const everyMs = isAwaited ? AWAITED_STEP_MS : 0;
  const { value, failed } = useLoaded(
    load,
    `${whose} ${turn} ${isAwaited}`,
    everyMs,
    undefined,
    true,
  );
  return { own: value?.whose === whose ? value.own : undefined, failed };
}
