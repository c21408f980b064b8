// The user's own subscriptions.
import { useLoaded } from '../app/hooks';
import { me } from '../app/session';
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

/** null: there is none. undefined: not known yet. It is loaded again when `turn` changes. */
export function useOwn(channel: string, turn = false): Subscription | null | undefined {
  const user = isSelling ? me.value?.user : undefined;
  const isAwaited = awaitedChannel.value === channel;
  const whose = `${user} ${channel}`;
  const load = async () => {
    const all = user === undefined ? [] : (await subscriptions(channel)).subscriptions;
    return { whose, own: all.find((s) => s.channel === channel) ?? null };
  };
  const everyMs = isAwaited ? AWAITED_STEP_MS : 0;
  const { value } = useLoaded(load, `${whose} ${turn} ${isAwaited}`, everyMs, undefined, true);
  return value?.whose === whose ? value.own : undefined;
}
