// Who is logged in.
import { effect, signal } from '@preact/signals';
import { brand } from '../brand/brand';
import { ask, askAt, type LoggedIn, type Me, type Pass } from '../net/api';
import { backoffMs } from 'weir-client/net/backoff';
import * as nodes from '../net/nodes';
import { cookieUser, forgetCookieUser, ownChannels, pass, replacements } from '../net/pass';
import { explain } from '../parts/problem';
import { t } from '../text';
import { storeMailLanguage } from './mail_language';
import { address, go } from './router';
import { forgetAll, recall, remember } from './store';
import { toast } from './toast';
import { mayLeave } from './unsaved';
import { takeWish } from './wish';

const AGAIN_MS = 5000;
const RETRIES = { firstMs: AGAIN_MS, maxMs: 30_000 };
const PASS_RENEWAL_MS = 3_600_000;

let retry: number | undefined; // one for all failed calls of loadMe
let failures = 0;
let otherTabs: BroadcastChannel | undefined;

export function userName(): string | undefined {
  const held = pass.peek();
  return held?.replacesCookie ? held.user : cookieUser();
}

/** undefined: not known yet; null: nobody. */
export const me = signal<Me | null | undefined>(userName() ? undefined : null);

/** The last attempt to load `me` has failed. */
export const hasMeFailed = signal(false);

/** The cookie names the user before a node has confirmed it, so buttons need not move later. */
export function expectedUser(): string | undefined {
  return me.value === undefined ? userName() : me.value?.user;
}

/** Also true for visitors of a site on which every user may stream. */
export function mayStream(): boolean {
  const user = me.value;
  if (user && (user.channels.length > 0 || user.role === 'operator')) return true;
  if (user?.sso_streamer) return true;
  return brand.value.streamers !== 'chosen';
}

export async function loadMe(): Promise<void> {
  if (pass.peek()?.user !== userName()) pass.value = undefined;
  if (!userName()) {
    me.value = null;
    return;
  }
  const answer = await ask<Me>('GET', '/api/me');
  clearTimeout(retry);
  hasMeFailed.value = !answer.ok && answer.status !== 401;
  if (answer.ok) {
    failures = 0;
    ownChannels.value = answer.value.channels;
    me.value = answer.value;
    remember('sso', answer.value.sso_only ? 'managed' : null);
    void storeMailLanguage(answer.value);
  } else if (answer.status === 401) loggedOut();
  else retry = window.setTimeout(() => void loadMe(), backoffMs(RETRIES, failures++));
}

export async function loggedIn({ user, pass: given }: LoggedIn): Promise<void> {
  pass.value =
    given === undefined
      ? undefined
      : { user, pass: given, replacesCookie: true, suitsRelays: false };
  await loadMe();
}

/** A new password has replaced the log-in, also that of the other tabs. */
export async function logInReplaced(answer: LoggedIn): Promise<void> {
  otherTabs?.postMessage('replaced');
  await loggedIn(answer);
}

function adoptNewCookie(): void {
  pass.value = undefined;
  replacements.value++;
  void loadMe();
}

/** A node has said that the log-in has ended. */
export function loggedOut(): void {
  if (recall('sso') === 'managed') {
    remember('sso', 'ended');
    toast(t.ssoEnded);
  }
  ownChannels.value = [];
  pass.value = undefined;
  me.value = null;
}

/** The last log-in was of an account that the SSO provider manages, and not its user ended it. */
export function hasSsoEnded(): boolean {
  return recall('sso') === 'ended';
}

let renewedAt = 0;
let isRenewing = false;

/** Only the page's own address knows the cookie. It also sets the cookie of a log-in at another node. */
async function renewPass(): Promise<void> {
  const user = me.peek()?.user;
  const isFresh = pass.peek()?.replacesCookie === false && Date.now() - renewedAt < PASS_RENEWAL_MS;
  if (user === undefined || isFresh || isRenewing) return;
  isRenewing = true;
  const answer = await askAt<Pass>(location.origin, 'POST', '/api/me/pass').catch(() => undefined);
  isRenewing = false;
  if (answer?.ok && answer.value.user === me.peek()?.user) {
    pass.value = { ...answer.value, replacesCookie: false, suitsRelays: me.peek()?.role === '' };
    renewedAt = Date.now();
  }
}

/** Somebody may have logged in or out in another tab. */
export function followLogIns(): void {
  otherTabs = new BroadcastChannel('log-in');
  otherTabs.onmessage = adoptNewCookie;
  document.addEventListener('visibilitychange', () => {
    if (!document.hidden && me.value?.user !== userName()) void loadMe();
  });
  effect(() => {
    if (!me.value || !nodes.hasOthers.value) return undefined;
    void renewPass();
    const timer = setInterval(() => void renewPass(), AGAIN_MS);
    return () => clearInterval(timer);
  });
}

/** Work that still needs the log-in. */
export const beforeLogOut = new Set<() => unknown>();

/** Ends the log-in on this device, or on all. False: it goes on, and the user knows why. */
export async function logOut(everywhere = false): Promise<boolean> {
  if (!mayLeave()) return false;
  await Promise.all([...beforeLogOut].map((finish) => finish()));
  const answer = await ask('POST', '/api/logout', { everywhere });
  const hasEnded = answer.ok || (answer.status === 401 && (await nodes.answers(location.origin)));
  if (!answer.ok && !hasEnded) {
    toast(explain(answer));
    return false;
  }
  // The next person at this browser has neither chosen nor paid them.
  takeWish('purchase');
  takeWish('paid');
  remember('sso', null);
  forgetAll('stage.');
  forgetCookieUser();
  loggedOut();
  return true;
}

/** Loads the home page anew, which forgets all that was shown. That needs the page's own node. */
export async function startAfresh(): Promise<void> {
  if (await nodes.answers(location.origin)) location.assign('/');
  else go('/');
}

/** The log-in screen, which leads back to the present address. */
export function logInPath(): string {
  const { pathname, search } = new URL(address.value);
  return `/-/login?${new URLSearchParams({ to: pathname + search })}`;
}
