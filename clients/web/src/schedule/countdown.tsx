// The time until an event starts, by the node's clock.
import { useEffect, useState } from 'preact/hooks';
import { clock, span } from '../app/format';
import type { ScheduledEvent } from '../net/api';
import { t } from '../text';
import type { Schedule } from './events';
import { DateChange } from './row';

const DAY_S = 86_400;

/** Draws its component again each second. */
export function useNow(schedule: Schedule): number {
  const [, tick] = useState(0);
  useEffect(() => {
    const timer = setInterval(() => tick((n) => n + 1), 1000);
    return () => clearInterval(timer);
  }, []);
  return schedule.now();
}

export function Countdown({ event, now }: { event: ScheduledEvent; now: number }) {
  if (event.cancelled)
    return (
      <p class="big event-text">
        <DateChange date={event} />
      </p>
    );
  if (now >= event.end_ms) return <p class="big">{t.eventOver}</p>;
  if (now >= event.start_ms) return <p class="big">{t.eventAwaited}</p>;
  const seconds = Math.ceil((event.start_ms - now) / 1000);
  const rest = seconds % DAY_S;
  return (
    <p class="countdown" role="timer" aria-live="off">
      <span class="muted">{t.untilStart}</span> <br />
      <span class="big num">
        {seconds >= DAY_S && `${span(seconds - rest)} · `}
        <bdi>{clock(rest)}</bdi>
      </span>
    </p>
  );
}
