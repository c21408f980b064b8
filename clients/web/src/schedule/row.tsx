// An event in a list, and its time in the reader's zone.
import type { ComponentChildren } from 'preact';
import { calendarDays, period, shortDay } from '../app/format';
import type { EventDate, ScheduledEvent } from '../net/api';
import { t } from '../text';
import { pagePath, WEEK_MS } from './events';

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

/** Joins the dates of consecutive weeks that have the same reason. */
function breaksOf(dates: EventDate[]): EventDate[][] {
  const breaks: EventDate[][] = [];
  dates.forEach((date, i) => {
    const before = dates[i - 1];
    const follows = before && Date.parse(date.date) - Date.parse(before.date) === WEEK_MS;
    if (follows && before.holiday === date.holiday) breaks[breaks.length - 1]!.push(date);
    else breaks.push([date]);
  });
  return breaks;
}

function describeBreak(dates: EventDate[]): string {
  const days = dates.map((date) => shortDay(date.start_ms));
  const text = days.length > 2 ? `${days[0]} – ${days[days.length - 1]}` : days.join(' · ');
  return dates[0]?.holiday ? `${text} (\u2068${dates[0].holiday}\u2069)` : text;
}

/** The cancelled dates of the next weeks. */
export function Cancellations({ event }: { event: ScheduledEvent }) {
  if (!event.cancelled_dates) return null;
  const texts = breaksOf(event.cancelled_dates).map(describeBreak);
  return <p class="small cancelled">{t.datesCancelled(texts.join(' · '))}</p>;
}

interface Props {
  event: ScheduledEvent;
  /** Its channel in a list of several, or a note. */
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

export function DateChange({ date }: { date: Partial<EventDate> }) {
  if (!date.cancelled && !date.moved) return null;
  return (
    <span class="cancelled">
      {date.cancelled ? t.dateCancelled : t.dateMoved}
      {date.holiday && (
        <>
          {' '}
          · <bdi>{date.holiday}</bdi>
        </>
      )}
    </span>
  );
}
