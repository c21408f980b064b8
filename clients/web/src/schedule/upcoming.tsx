// The schedule on a channel's page. A channel without events shows nothing.
import { calendarDays } from '../app/format';
import { useLoaded } from '../app/hooks';
import { me } from '../app/session';
import { ask, type CalendarAddress, type Holiday } from '../net/api';
import { tickets } from '../net/tickets';
import { CopyField } from '../parts/field';
import { t } from '../text';
import { schedulePath, useSchedule, type Schedule } from './events';
import { RemindButton, UnreachableNote, useReminders } from './remind';
import { EventRow } from './row';

function PublicFeed({ channel }: { channel: string }) {
  const url = new URL(`${schedulePath(channel)}.ics`, location.origin);
  return <CopyField label={t.calendarFeed} value={url.href} />;
}

function UserFeed({ channel, user }: { channel: string; user: string }) {
  const address = () => ask<CalendarAddress>('GET', `/api/channels/${channel}/calendar`);
  const { value: answer } = useLoaded(address, `${channel} ${user}`);
  if (!answer?.ok) return null;
  if (answer.value.url === null) return <PublicFeed channel={channel} />;
  return (
    <>
      <CopyField label={t.calendarFeed} value={answer.value.url} isSecret />
      <p class="muted small">{t.personalFeedHint}</p>
    </>
  );
}

/** A calendar program has no log-in, so a protected channel gives each user an address for it. */
export function FeedField({ channel }: { channel: string }) {
  const user = me.value?.user;
  if (user !== undefined) return <UserFeed channel={channel} user={user} />;
  return tickets.value.has(channel) ? null : <PublicFeed channel={channel} />;
}

/** With a series whose remaining dates are cancelled, so that viewers learn that. */
function announced(schedule: Schedule) {
  return schedule.events.filter((event) => event.end_ms > schedule.now() || event.cancelled_dates);
}

export function HolidayList({ holidays }: { holidays: Holiday[] }) {
  return (
    <ul class="list">
      {holidays.map(({ first, last, name }, i) => (
        <li key={i} class="wrap event-text">
          {calendarDays(first, last)} <bdi class="muted">{name}</bdi>
        </li>
      ))}
    </ul>
  );
}

function NextHolidays({ schedule }: { schedule: Schedule }) {
  const next = schedule.holidays?.filter(
    ({ last }) => Date.parse(`${last}T23:59`) > schedule.now(),
  );
  if (!next?.length) return null;
  return (
    <details class="holiday-list">
      <summary>{t.holidays}</summary>
      <HolidayList holidays={next} />
    </details>
  );
}

function Events({ channel, schedule }: { channel: string; schedule: Schedule }) {
  const events = announced(schedule);
  const reminders = useReminders(events);
  return (
    <section class="box stack" aria-label={t.schedule}>
      <h2>{t.schedule}</h2>
      <ul class="list">
        {events.map((event) => (
          <EventRow key={event.id} event={event}>
            <RemindButton event={event} reminders={reminders} now={schedule.now()} />
          </EventRow>
        ))}
      </ul>
      <UnreachableNote events={events} reminders={reminders} />
      <NextHolidays schedule={schedule} />
      <FeedField channel={channel} />
    </section>
  );
}

export function Upcoming({ channel }: { channel: string }) {
  const schedule = useSchedule(channel).value;
  if (!schedule || announced(schedule).length === 0) return null;
  return <Events channel={channel} schedule={schedule} />;
}
