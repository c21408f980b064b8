// Where the viewer has stopped in each video. A visitor's positions are in the browser. A user's
// are in the account, and in the browser only until they are sent, or until the log-in ends.
import { computed, effect, signal } from '@preact/signals';
import { beforeLogOut, expectedUser } from '../app/session';
import { follow, forgetAll, recall, remember } from '../app/store';
import { ask, usualOrigin, type Position, type Positions, type Result } from '../net/api';
import { siteTime } from '../net/clock';
import { sleep } from '../net/nodes';
import { passFor } from '../net/pass';
import { isFinished, isOfRecording, merged, parsePositions } from './position_list';

const FRESH_MS = 30_000;
const PATIENCE_MS = 1500;
const ANSWER_MS = 10_000;
const SEND_MS = 300_000; // while a video plays
const OF_VISITOR = 'positions';
const OF_USER = 'user_positions';
const WITHOUT_HISTORY = 'without_history'; // the name of a user who has none
const OF_RELEASE_4 = 'seen.';

/** '': a visitor. */
export const viewer = computed(() => expectedUser() ?? '');

const inBrowser = signal<Position[]>([]);
const inAccount = signal<Position[]>([]);
/** The newest first. */
export const positions = computed(() => merged(inBrowser.value, inAccount.value));

let loading: { sinceMs: number; done: Promise<unknown> } | undefined;
let sending: Promise<void> = Promise.resolve();
let sendTimer: number | undefined;

const storeName = () => (viewer.peek() === '' ? OF_VISITOR : OF_USER);
const stored = () => parsePositions(recall(storeName()), viewer.peek());

function store(list: Position[]): void {
  remember(storeName(), list.length > 0 ? JSON.stringify({ user: viewer.peek(), list }) : null);
  inBrowser.value = list;
}

function readBrowser(): void {
  inBrowser.value = stored();
}

function noteChoice(isEnabled: boolean): void {
  remember(WITHOUT_HISTORY, isEnabled ? null : viewer.peek());
  if (!isEnabled) store([]);
}

/** Asks for the account's positions now. */
export async function fetchAccount(): Promise<Result<Positions>> {
  const user = viewer.peek();
  await sending;
  const answer = await ask<Positions>('GET', '/api/me/positions');
  if (!answer.ok || user !== viewer.peek()) return answer;
  inAccount.value = answer.value.positions;
  noteChoice(answer.value.enabled ?? true);
  // Another device may have gone on since this one failed to send.
  const own = stored();
  store(merged(own, answer.value.positions).filter((p) => own.includes(p)));
  void sendPositions();
  return answer;
}

/** Resolves when the account's positions are known, or after a short wait. It never fails. */
export async function loadPositions(isPatient = false): Promise<void> {
  const user = viewer.peek();
  if (user === '') return;
  if (!loading || Math.abs(Date.now() - loading.sinceMs) > FRESH_MS) {
    loading = { sinceMs: Date.now(), done: fetchAccount() };
  }
  await Promise.race([loading.done, sleep(isPatient ? ANSWER_MS : PATIENCE_MS)]);
}

/** Unlike `ask`, it outlasts the page. False: it is worth another try. */
async function put({ broadcast, channel, position_ms, duration_ms }: Position): Promise<boolean> {
  const origin = usualOrigin();
  const pass = passFor(origin);
  const answer = await fetch(`${origin}/api/me/positions/${broadcast}`, {
    method: 'PUT',
    headers: pass === undefined ? {} : { Authorization: `Bearer ${pass}` },
    body: JSON.stringify({ channel, position_ms, duration_ms }),
    keepalive: true,
    signal: AbortSignal.timeout(ANSWER_MS),
  }).catch(() => undefined);
  return answer !== undefined && (answer.ok || answer.status === 400);
}

/** Without retries: what fails stays in the browser, for the next time. */
async function sendStored(): Promise<void> {
  const user = viewer.peek();
  for (const sent of user === '' ? [] : stored().filter(isOfRecording)) {
    const { broadcast } = sent;
    if (!(await put(sent)) || user !== viewer.peek()) return;
    inAccount.value = [sent, ...inAccount.peek().filter((p) => p.broadcast !== broadcast)];
    store(stored().filter((p) => p.broadcast !== broadcast || p.watched_ms !== sent.watched_ms));
  }
}

/** Call it when the viewer stops watching. */
export function sendPositions(): Promise<void> {
  clearTimeout(sendTimer);
  sendTimer = undefined;
  sending = sending.then(sendStored);
  return sending;
}

/** While true, playback does not replace a later position. */
export const onlyAdvances = signal(false);

export function notePosition(position: Omit<Position, 'watched_ms'>): void {
  const known = find(positions.peek(), position.channel, position.broadcast);
  if (onlyAdvances.peek() && known && known.position_ms > position.position_ms) return;
  if (recall(WITHOUT_HISTORY) === viewer.peek()) return;
  store(merged([{ ...position, watched_ms: Math.round(siteTime()) }], stored()));
  sendTimer ??= window.setTimeout(() => void sendPositions(), SEND_MS);
}

/** False: the account still has it. */
export async function forgetPosition(broadcast: string): Promise<boolean> {
  const isOther = (p: Position) => p.broadcast !== broadcast;
  await sending;
  store(stored().filter(isOther));
  if (inAccount.peek().every(isOther)) return true;
  const answer = await ask('DELETE', `/api/me/positions/${broadcast}`);
  if (answer.ok) inAccount.value = inAccount.peek().filter(isOther);
  return answer.ok;
}

function forgetPositions(): void {
  store([]);
  forgetAll(OF_RELEASE_4);
  inAccount.value = [];
}

export async function clearHistory(): Promise<Result<unknown>> {
  await sending;
  const answer = await ask('DELETE', '/api/me/positions');
  if (answer.ok) forgetPositions();
  return answer;
}

/** Turning it off also clears it. */
export async function chooseHistory(enabled: boolean): Promise<Result<unknown>> {
  await sending;
  const answer = await ask('PUT', '/api/me/history', { enabled });
  if (!answer.ok) return answer;
  noteChoice(enabled);
  if (!enabled) forgetPositions();
  return answer;
}

const find = (list: Position[], channel: string, broadcast: string) =>
  list.find((p) => p.broadcast === broadcast && p.channel === channel);

/** In seconds. 0: the video is new to the viewer, or was watched to its end. */
export function resumeAt(channel: string, broadcast: string): number {
  const position = find(positions.peek(), channel, broadcast);
  if (position) return isFinished(position) ? 0 : position.position_ms / 1000;
  const [seen, at] = (recall(OF_RELEASE_4 + channel) ?? '').split(' ');
  return seen === broadcast ? Number(at) || 0 : 0;
}

/** From 0 to 1. A component that calls it is drawn again when that changes. */
export function progressOf(channel: string, broadcast: string): number {
  if (!loading) void loadPositions();
  const position = find(positions.value, channel, broadcast);
  if (!position || !isOfRecording(position)) return 0;
  return isFinished(position) ? 1 : position.position_ms / position.duration_ms;
}

effect(() => {
  if (parsePositions(recall(OF_USER), viewer.value).length === 0) remember(OF_USER, null);
  if (recall(WITHOUT_HISTORY) !== viewer.value) remember(WITHOUT_HISTORY, null);
  loading = undefined;
  inAccount.value = [];
  readBrowser();
});
follow(OF_VISITOR, readBrowser);
follow(OF_USER, readBrowser);
beforeLogOut.add(() => Promise.race([sendPositions(), sleep(PATIENCE_MS)]));
