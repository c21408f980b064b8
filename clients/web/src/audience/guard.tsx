// Shows a screen only while the visitor may watch its channel.
import type { ComponentChildren } from 'preact';
import { Fragment } from 'preact';
import { useEffect, useLayoutEffect, useRef } from 'preact/hooks';
import { useLoaded } from '../app/hooks';
import type { Place } from '../app/router';
import { json, type Access } from '../net/api';
import { sleep } from '../net/nodes';
import { followShown } from '../net/site_server';
import { holdTicket, liveRefusal, refusal, siteRefusal, ticketOf, tickets } from '../net/tickets';
import type { Refusal, Subject } from '../net/tickets';
import { withTexts } from '../text';
import { isListFrame, OF_PLAYER, pastOf } from './past';

const CHECK_MS = 3000;
/** These have nothing to show without the right to the live broadcast. */
const OF_LIVE = new Set([...OF_PLAYER, 'dock', 'moderate']);
// The alerts are left out: a refusal would appear in the broadcast.
const OF_CHANNEL = new Set(['channel', 'broadcast', 'clip', 'event', ...OF_LIVE]);
const OF_SITE = new Set(['home', 'category', 'search', 'channels']);

const useRefusedScreens = () =>
  useLoaded(() => withTexts('refused', import('./refused')), 'refused').value;

function Refused({ why, isBare }: { why: Refusal; isBare: boolean }) {
  const loaded = useRefusedScreens();
  return loaded ? <loaded.RefusedScreen why={why} isBare={isBare} /> : <main id="main" />;
}

/** Takes the player's place on a channel's page, or that of an event. */
export function LiveRefused({ why, level = 2 }: { why: Refusal; level?: 1 | 2 }) {
  const loaded = useRefusedScreens();
  return loaded ? <loaded.RefusedNotice why={why} isBare={false} level={level} /> : null;
}

export function liveRefusalOf(channel: string): Refusal | undefined {
  const why = liveRefusal.value;
  return why?.channel === channel.toLowerCase() ? why : undefined;
}

/** Also in a hidden tab, which plays on. */
function useRepeated(act: () => Promise<void>, key: string): void {
  useEffect(() => {
    let isOver = false;
    const repeat = async () => {
      await sleep(CHECK_MS);
      if (isOver) return;
      await act().catch(() => undefined);
      void repeat();
    };
    void repeat();
    return () => void (isOver = true);
  }, [key]);
}

export function accessPath(channel: string, { broadcast, clip }: Subject): string {
  const query = clip ? `clip=${clip}` : `broadcast=${broadcast ?? 'live'}`;
  return `/api/channels/${channel}/access?${query}`;
}

/** Relays answer both checks from their cache. Public video needs no ticket. */
async function checkRight(channel: string, { broadcast, clip }: Subject): Promise<void> {
  const path = `/api/channels/${channel}`;
  if (ticketOf(channel) === undefined) {
    if (document.querySelector('video')?.paused ?? true) return;
    await json(clip ? `${path}/clips/${clip}` : `${path}/broadcasts/${broadcast}`, true);
    return;
  }
  const access = await json<Access>(accessPath(channel, { broadcast, clip }), true);
  if (access?.audience === 'public' || access?.audience === 'unlisted') {
    holdTicket(channel, undefined);
  }
}

/** The player of a recording holds much video, so the page asks whether the right goes on. */
export function RightCheck({ channel, past }: { channel: string; past: Subject }) {
  useRepeated(() => checkRight(channel, past), JSON.stringify([channel, past]));
  return null;
}

/** Gives the screen a relay, before its pictures look for one. */
function Steering({ channel }: { channel: string }) {
  useLayoutEffect(() => followShown(channel), [channel]);
  return null;
}

/** The refusal that replaces the screen. `channel` is '' for a screen of no channel. */
function refusalOf(channel: string, place: Place, isPast: boolean): Refusal | undefined {
  const { screen } = place;
  if (channel === '') return OF_SITE.has(screen) ? siteRefusal.value : undefined;
  const why = refusal.value?.channel === channel ? refusal.value : undefined;
  if (isPast || (why && why.broadcast === undefined)) return why;
  return OF_LIVE.has(screen) && !isListFrame(place) ? liveRefusalOf(channel) : undefined;
}

/**
 * Counts how often the screen must start again. Before a first ticket, its player and its chat may
 * have been refused. A public recording plays on when the ticket of the previous video is dropped.
 */
function useStarts(hasTicket: boolean, isPast: boolean): number {
  const { current } = useRef({ hasTicket, starts: 0 });
  if (hasTicket !== current.hasTicket && (hasTicket || !isPast)) current.starts++;
  current.hasTicket = hasTicket;
  return current.starts;
}

export function Guard({ place, children }: { place: Place; children: ComponentChildren }) {
  const channel = OF_CHANNEL.has(place.screen) ? place.name.toLowerCase() : '';
  const past = pastOf(place);
  const isPast = Object.keys(past).length > 0;
  const hasTicket = tickets.value.has(channel);
  const starts = useStarts(hasTicket, isPast);
  const why = refusalOf(channel, place, isPast);
  if (why) return <Refused why={why} isBare={place.screen === 'embed'} />;
  return (
    <Fragment key={starts}>
      <Steering channel={channel} />
      {children}
      {(hasTicket || isPast) && <RightCheck channel={channel} past={past} />}
    </Fragment>
  );
}
