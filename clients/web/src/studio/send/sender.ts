// Keeps a broadcast going: after a failure, it connects to the next node.
import { signal } from '@preact/signals';
import { originAfter } from '../../net/next_origin';
import * as nodes from '../../net/nodes';
import type { Problem } from '../problem';
import { phase } from '../state';

const RETRY_MS = 200;
const RETRY_MAX_MS = 2000;
const START_LIMIT_MS = 20_000;
const OUTAGE_LIMIT_MS = 300_000;
const END_LIMIT_MS = 45_000;
/** The page's own lost session holds the channel for some seconds. */
const BUSY_TRIES = 5;

export abstract class Sender {
  readonly line = signal({ bps: 0, isSlow: false });
  /** The node has confirmed video since the last failure. */
  private hasProgressed = false;

  /** Resolves when the broadcast is over; with the reason, unless the user has ended it. */
  async run(): Promise<Problem | undefined> {
    let [origin, sinceMs, failures, busy] = [nodes.origin(), performance.now(), 0, 0];
    for (;;) {
      const problem = await this.connect(origin);
      if (!problem) return undefined;
      if (this.hasProgressed) [sinceMs, failures, busy] = [performance.now(), 0, 0];
      this.hasProgressed = false;
      const mayBeOwn =
        problem.code === 'busy' && phase.peek() !== 'connecting' && ++busy < BUSY_TRIES;
      const mayPass = mayBeOwn || ['unavailable', 'unreachable'].includes(problem.code);
      if (!mayPass || performance.now() - sinceMs > this.limitMs()) return problem;
      if (phase.peek() === 'live') phase.value = 'reconnecting';
      await nodes.sleep(Math.min(RETRY_MS * failures++, RETRY_MAX_MS));
      origin = originAfter(origin, true);
    }
  }

  /** Ends the broadcast once the rest is stored. */
  abstract finish(): void;
  /** Ends it at once, and frees everything. */
  abstract close(): void;
  /** Runs one session to its end. */
  protected abstract connect(origin: string): Promise<Problem | undefined>;

  protected noteConnected(): void {
    if (phase.peek() !== 'ending') phase.value = 'live';
  }

  protected noteProgress(bps: number, isSlow: boolean): void {
    this.hasProgressed = true;
    this.line.value = { bps, isSlow };
  }

  private limitMs(): number {
    if (phase.peek() === 'connecting') return START_LIMIT_MS;
    return phase.peek() === 'ending' ? END_LIMIT_MS : OUTAGE_LIMIT_MS;
  }
}
