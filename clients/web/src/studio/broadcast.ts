// Starts and ends a broadcast of the open devices.
import { keepOpen } from '../app/keep_open';
import { toast } from '../app/toast';
import { t } from '../text';
import { problemOf } from './problem';
import type { Sender } from './send/sender';
import { SocketSender } from './send/socket_sender';
import { WhipSender } from './send/whip_sender';
import { phase } from './state';
import { capture, closeIfUnused, resetProblem, sender, warn } from './studio';
import { hasEncoders } from './support';

function guardPage(running: Sender, until: AbortSignal): void {
  keepOpen(until); // a phone that locks its screen stops the camera
  window.addEventListener('pagehide', () => running.close(), { signal: until });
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
