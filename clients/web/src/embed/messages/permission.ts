// Decides whether the parent may steer the frame and hear from it. For public video it may,
// because the browser has checked it against the owner's list before showing the frame. For all
// other video the list must name it, so an empty list admits no page.
import { computed, effect, signal } from '@preact/signals';
import { accessPath } from '../../audience/guard';
import { json, type Access, type Broadcast } from '../../net/api';
import { tickets } from '../../net/tickets';
import { firstUrl } from './inbox';
import { shown, type Shown } from './shown';
import { isListed, originsOf, sitesOfPolicy } from './sites';

const CHECK_MS = 10_000;
const RETRY_MS = 2000;

interface Rule {
  subject: string;
  checkedMs: number;
  /** undefined: the video is public. */
  sites: string[] | undefined;
}

/** The frame gets a ticket before any protected video, so that ends a public rule in time. */
export const subject = computed(() => {
  if (!shown.value) return undefined;
  const { channel, broadcast, clip } = shown.value;
  return JSON.stringify([channel, broadcast, clip, tickets.value.has(channel)]);
});

const rule = signal<Rule | undefined>(undefined);
/** From the parent's first message. */
export const parentOrigin = signal<string | undefined>(undefined);

async function isPublic({ channel, broadcast, clip }: Shown): Promise<boolean> {
  if (tickets.peek().has(channel)) return false;
  const path = `/api/channels/${channel}`;
  const asked = broadcast || clip ? accessPath(channel, { broadcast, clip }) : `${path}/access`;
  if ((await json<Access>(asked, true))?.audience !== 'public') return false;
  if (!broadcast) return true;
  // Only the video itself says that it is unlisted.
  const video = await json<Broadcast>(`${path}/broadcasts/${broadcast}`, true);
  return (video?.audience ?? 'public') === 'public';
}

let lastSites: string[] = [];

/** The frame's own header has the list. The last one stays while the frame's node is down. */
async function loadSites(): Promise<string[]> {
  const signal = AbortSignal.timeout(CHECK_MS);
  const answer = await fetch(firstUrl, { method: 'HEAD', signal }).catch(() => undefined);
  if (answer && answer.status < 429) {
    lastSites = sitesOfPolicy(answer.headers.get('content-security-policy') ?? '');
  }
  return lastSites;
}

// A page that sends no message needs only `ready`, so its frame does not keep asking.
effect(() => {
  const asked = subject.value;
  const repeats = parentOrigin.value !== undefined;
  const last = rule.peek();
  if (asked === undefined || (last && !repeats && !last.sites)) return undefined;
  const isFresh = last?.subject === asked && Date.now() - last.checkedMs < CHECK_MS;
  if (!isFresh) rule.value = undefined;
  let isOver = false;
  let timer: number | undefined;
  const check = async () => {
    try {
      const sites = (await isPublic(shown.peek()!)) ? undefined : await loadSites();
      if (isOver) return;
      rule.value = { subject: asked, checkedMs: Date.now(), sites };
      if (repeats) timer = window.setTimeout(() => void check(), CHECK_MS);
    } catch {
      if (!isOver) timer = window.setTimeout(() => void check(), RETRY_MS);
    }
  };
  timer = window.setTimeout(() => void check(), isFresh ? CHECK_MS : 0);
  return () => {
    isOver = true;
    clearTimeout(timer);
  };
});

/** A page's referrer policy can hide both. */
function guessParent(): string | undefined {
  const known = [location.ancestorOrigins?.[0], document.referrer];
  const url = known.find((text) => text?.startsWith('http'));
  return url && new URL(url).origin;
}

/**
 * The target origins for messages to the parent. The browser delivers only the message whose target
 * is right. Empty: the parent is not permitted. undefined: that is not known yet.
 */
export const targets = computed((): string[] | undefined => {
  if (!rule.value || rule.value.subject !== subject.value) return undefined;
  const { sites } = rule.value;
  if (!sites) return ['*'];
  const origin = parentOrigin.value ?? guessParent();
  if (origin === undefined) return originsOf(sites, location.protocol);
  return origin === location.origin || isListed(origin, sites, location.protocol) ? [origin] : [];
});
