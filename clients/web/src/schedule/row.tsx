// An event in a list, and its time in the reader's zone.
import type { ComponentChildren } from 'preact';
import { calendarDays, period, shortDay } from '../app/format';
import type { EventDate, ScheduledEvent } from '../net/api';
import { t } from '../text';
import { pagePath } from './events';

export function Period({ of }: { of: Pick<EventDate, 'start_ms' | 'end_ms' | 'cancelled'> }) {
  const time = (
    <time dateTime={new Date(of.start_ms).toISOString()}>{period(of.start_ms, of.end_ms)}</time>
  );
  return of.cancelled ? <s>{time}</s> : time;
}

export function When({ event }: { event: ScheduledEvent }) {
  const series = event.until ? t.everyWeekUntil(calendarDays(event.until)) : t.everyWeek;
  return (
    <>
      <Period of={event} />
      {event.moved && ` · ${t.dateMoved}`}
      {event.weekly && ` · ${series}`}
      {event.rerun && ` · ${t.rerun}`}
    </>
  );
}

/** The cancelled dates of the next weeks. Each holiday is named behind its last one. */
export function Cancellations({ event }: { event: ScheduledEvent }) {
  const dates = event.cancelled_dates;
  if (!dates) return null;
  const texts = dates.map(({ start_ms: ms, holiday }, i) => {
    const isNamed = holiday && holiday !== dates[i + 1]?.holiday;
    return isNamed ? `${shortDay(ms)} (\u2068${holiday}\u2069)` : shortDay(ms);
  });
  return <p class="small cancelled">{t.datesCancelled(texts.join(' · '))}</p>;
}

interface Props {
  event: ScheduledEvent;
  /** Its channel, in a list of several. */
  by?: ComponentChildren;
  /** Its buttons. */
  children?: ComponentChildren;
}

export function EventRow({ event, by, children }: Props) {
  return (
    <li class="wrap">
      <div class="grow event-text">
        <a href={pagePath(event)}>
          <strong>
            <bdi>{event.title}</bdi>
          </strong>
        </a>
        {by && <p>{by}</p>}
        <p class="muted small">
          <When event={event} />
        </p>
        <Cancellations event={event} />
      </div>
      <div class="row">{children}</div>
    </li>
  );
}
