// Gets a ticket when a node says that a channel is protected, or notes what is missing.
import { recall, remember } from '../app/store';
import { ask } from './ask';
import { getShared } from './delivery';
import * as nodes from './nodes';
import { cookieUser } from './pass';
import { channelOfRequest, holdTicket, isSitePrivate, refusal, ticketOf } from './tickets';
import { liveRefusal, siteRefusal, subjectOfRequest, type Refusal, type Subject } from './tickets';

const TICKET = /^[\w-]{1,111}$/;
const LIST_OF_SITE = /^\/api\/(streams|categories)\b/;
const requests = new Map<string, Promise<boolean>>();
/** Tickets that a node has refused, each with the broadcast that it was refused for. */
const spent = new Set<string>();

/** From now on the channel's requests go to nodes and trusted relays, with this ticket. */
export async function adoptTicket(channel: string, ticket: string): Promise<void> {
  await nodes.leaveRelay();
  holdTicket(channel, ticket);
}

/** The ticket for a password, or for a frame on another site, outlasts the page. */
export function keepTicket(channel: string, ticket: string): Promise<void> {
  remember(`ticket.${channel}`, ticket);
  return adoptTicket(channel, ticket);
}

/** The ticket of a signed address, or of a password that was entered earlier. */
export function ticketAtHand(channel: string, broadcast = ''): string | undefined {
  const given = [new URLSearchParams(location.search).get('ticket'), recall(`ticket.${channel}`)];
  const isUsable = (text: string) =>
    TICKET.test(text) && !spent.has(`${text} `) && !spent.has(`${text} ${broadcast}`);
  return given.find((text): text is string => isUsable(text ?? ''));
}

async function obtain(channel: string, subject: Subject): Promise<boolean> {
  const answer = await ask('POST', `/api/channels/${channel}/ticket`, subject);
  const ticket = answer.ok ? answer.value.ticket : ticketAtHand(channel, subject.broadcast);
  if (ticket) await adoptTicket(channel, ticket);
  return answer.ok || ticket !== undefined;
}

/** True: requests about the subject may succeed now. Parallel calls share one request. */
export function obtainTicket(channel: string, subject: Subject): Promise<boolean> {
  const key = JSON.stringify([channel, subject]);
  const request = requests.get(key) ?? obtain(channel, subject).finally(() => requests.delete(key));
  requests.set(key, request);
  return request;
}

/** True: there is something new to try after this refusal. */
async function mend(why: Refusal, used: string | undefined): Promise<boolean> {
  const { channel, broadcast } = why;
  if (channel === '') {
    const isNew = !isSitePrivate.peek() && cookieUser() !== undefined;
    isSitePrivate.value = true;
    return isNew;
  }
  if (used !== undefined) spent.add(`${used} ${broadcast ?? ''}`);
  if (ticketOf(channel) !== used) return true;
  return obtainTicket(channel, { broadcast });
}

/** The channel's refusal outranks that of a broadcast, which leaves the ticket in use. */
function noteRefusal(why: Refusal): void {
  const shown = refusal.peek();
  if (why.channel === '') {
    siteRefusal.value = why;
    return;
  }
  if (why.broadcast === 'live') {
    liveRefusal.value = why;
    return;
  }
  if (why.broadcast === undefined) holdTicket(why.channel, undefined);
  else if (shown?.channel === why.channel && shown.broadcast === undefined) return;
  refusal.value = why;
}

async function noteAdmission(path: string, answer: Response): Promise<void> {
  const channel = channelOfRequest(path);
  const subject = subjectOfRequest(path);
  if (answer.ok && subject.broadcast === 'live' && liveRefusal.peek()?.channel === channel) {
    liveRefusal.value = undefined;
  }
  // The cookie was enough, but other nodes don't get it.
  const isProtected = answer.headers.has('x-weir-protected');
  if (isProtected && LIST_OF_SITE.test(path) && channel === '') isSitePrivate.value = true;
  if (isProtected && channel !== '' && ticketOf(channel) === undefined) {
    await obtainTicket(channel, subject);
  }
}

// Without a ticket, with that of the address, with a kept one, and with one for the broadcast.
const TRIES = 4;

/**
 * As nodes.get. undefined: the visitor lacks the right, and a refusal says which. A refresh asks
 * the channel's relay first.
 */
export async function getAdmitted(path: string, isRefresh = false): Promise<Response | undefined> {
  const channel = channelOfRequest(path);
  const shared = isRefresh ? await getShared(path) : undefined;
  for (let tries = 1; ; tries++) {
    const used = ticketOf(channel);
    const answer = shared ?? (await nodes.get(path));
    if (answer.status !== 403) {
      await noteAdmission(path, answer);
      return answer;
    }
    const said = (await answer.clone().json()) as Refusal & { error?: string };
    if (said.error !== 'protected') return answer;
    const why = { channel, broadcast: said.broadcast, audience: said.audience, tier: said.tier };
    if (tries === TRIES || !(await mend(why, used))) {
      noteRefusal(why);
      return undefined;
    }
  }
}
