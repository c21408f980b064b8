// Shows an alert in its design. That is loaded before each one, so an open overlay needs no polls
// to follow changes.
import type { AlertDesign } from '../net/api';
import type { Present } from './alert_queue';
import type { Designs, Look } from './designs';
import { playSound } from './sounds';
import { wordingOf, type Wording } from './wording';

/** A flood of alerts that are off causes one request in this time. */
const SKIPPING_MS = 1000;

export interface Shown {
  offset: number;
  wording: Wording;
  look: Look;
}

function pause(ms: number, signal: AbortSignal): Promise<void> {
  return new Promise((done) => {
    setTimeout(done, ms);
    signal.addEventListener('abort', () => done());
  });
}

/** `seconds` counts for designs without a duration. */
export function presenter(
  designs: Designs,
  seconds: number,
  show: (shown: Shown | undefined) => void,
): Present {
  let refreshedAt = -Infinity;
  return async (e, signal, appears) => {
    const kind = wordingOf(e)?.kind;
    const designOf = (): AlertDesign => (kind && designs.kinds[kind]) ?? {};
    const isOff = () => designOf().show === false && e.type !== 'test_alert';
    if (!isOff() || performance.now() - refreshedAt > SKIPPING_MS) {
      await designs.refresh();
      refreshedAt = performance.now();
    }
    if (isOff()) return appears();
    const look = await designs.lookOf(designOf());
    const wording = wordingOf(e); // with the names of the tiers
    if (signal.aborted || !wording) return;
    appears();
    show({ offset: e.offset, wording, look });
    const stopSound = playSound(look);
    await pause(1000 * (look.seconds ?? seconds), signal);
    stopSound();
    show(undefined);
  };
}
