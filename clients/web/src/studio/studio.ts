// The page's one studio. It lives outside the screens, so a broadcast continues on any of them.
import { signal } from '@preact/signals';
import { toast } from '../app/toast';
import { t } from '../text';
import { Capture, type Source } from './capture/capture';
import { Problem, problemOf } from './problem';
import { canEncode } from './send/codecs';
import type { Sender } from './send/sender';
import { SocketSender } from './send/socket_sender';
import { WhipSender, canUseWhip } from './send/whip_sender';
import { phase, shownChannel, studioChannel } from './state';

export const capture = signal<Capture | undefined>(undefined);
export const sender = signal<Sender | undefined>(undefined);
export const problem = signal<Problem | undefined>(undefined);
/** The browser is opening a device, or asks the user for it. */
export const isAsking = signal(false);

let hasEncoders = false;

export const textOf = ({ code }: Problem) => t.studioProblems[code] ?? t.studioProblems.refused!;

/** Why this browser can't broadcast at all; null: it can. */
export async function checkBrowser(): Promise<Problem | null> {
  if (!window.isSecureContext) return new Problem('insecure');
  hasEncoders = await canEncode();
  return navigator.mediaDevices && (hasEncoders || canUseWhip())
    ? null
    : new Problem('unsupported');
}

function warn(what: Problem): void {
  problem.value = what;
  if (shownChannel.peek() !== studioChannel.peek()) toast(textOf(what));
}

/** A new attempt clears the last one's problem. Missing audio outlasts it. */
function resetProblem(open: Capture): void {
  problem.value = open.lacksSound ? new Problem('no_sound') : undefined;
}

export function closeDevices(): void {
  capture.peek()?.close();
  capture.value = studioChannel.value = undefined;
  isAsking.value = false;
}

/** No camera stays on unless it is on air or in sight. */
function closeIfUnused(): void {
  const isInSight = shownChannel.peek() === studioChannel.peek() && capture.peek()?.source.peek();
  if (phase.peek() === 'off' && !isInSight) closeDevices();
}

/** The channel's studio is on the screen until the result is called. */
export function enter(channel: string): () => void {
  shownChannel.value = channel;
  return () => {
    shownChannel.value = problem.value = undefined;
    closeIfUnused();
  };
}

/** Runs one change of the devices at a time. */
export async function adjust(change: (open: Capture) => Promise<void>): Promise<void> {
  const open = capture.peek();
  if (!open || isAsking.peek()) return;
  resetProblem(open);
  isAsking.value = open.scene.isChanging = true;
  await change(open).catch((error) => warn(problemOf(error, 'device_busy')));
  if (open !== capture.peek()) return;
  isAsking.value = open.scene.isChanging = false;
  closeIfUnused();
}

export function choose(channel: string, source: Source): Promise<void> {
  capture.value ??= new Capture(channel, warn);
  studioChannel.value = channel;
  return adjust((open) => open.show(source));
}

/** A phone that locks its screen stops the camera. A hidden page loses the lock. */
async function stayAwake(until: AbortSignal): Promise<void> {
  const lock = await navigator.wakeLock?.request('screen').catch(() => undefined);
  if (until.aborted) await lock?.release();
  else until.addEventListener('abort', () => void lock?.release());
}

function guardPage(running: Sender, until: AbortSignal): void {
  const options = { signal: until };
  window.addEventListener('beforeunload', (event) => event.preventDefault(), options);
  window.addEventListener('pagehide', () => running.close(), options);
  document.addEventListener('visibilitychange', () => void stayAwake(until), options);
  void stayAwake(until);
}

export async function start(channel: string): Promise<void> {
  const open = capture.peek();
  if (!open || phase.peek() !== 'off') return;
  const running = new (hasEncoders ? SocketSender : WhipSender)(channel, open);
  const over = new AbortController();
  resetProblem(open);
  sender.value = running;
  phase.value = 'connecting';
  guardPage(running, over.signal);
  const failure = await running.run().catch((error) => problemOf(error, 'encoder'));
  running.close();
  over.abort();
  sender.value = undefined;
  phase.value = 'off';
  if (failure) warn(failure);
  else toast(t.ended);
  closeIfUnused();
}

export function stop(): void {
  if (phase.peek() === 'off' || phase.peek() === 'ending') return;
  phase.value = 'ending';
  sender.peek()?.finish();
}
