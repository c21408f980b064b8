// Asks for the reminder of an event, or cancels it.
import { signal } from '@preact/signals';
import { useLayoutEffect } from 'preact/hooks';
import { useLoaded } from '../app/hooks';
import { go } from '../app/router';
import { logInPath, me } from '../app/session';
import { toast } from '../app/toast';
import { keepWish, takeWish } from '../app/wish';
import { ask, type ReminderList, type ScheduledEvent } from '../net/api';
import { Icon } from '../parts/icon';
import { explain } from '../parts/problem';
import { t } from '../text';
import { apiPath, WEEK_MS } from './events';

export interface Reminders {
  has(event: ScheduledEvent): boolean;
  toggle(event: ScheduledEvent): void;
  /** The user has neither a browser for web push nor a confirmed address. */
  isUnreachable: boolean;
}

/** A click counts more than a list that arrives after it, also for the event's other buttons. */
const clicks = signal<Record<string, boolean>>({});

async function load(): Promise<ReminderList> {
  const answer = await ask<ReminderList>('GET', '/api/me/reminders');
  if (!answer.ok) throw new Error(answer.message);
  return answer.value;
}

/** `events` are those on the screen; undefined: they are not loaded yet. */
export function useReminders(events: ScheduledEvent[] | undefined): Reminders {
  const user = me.value === null ? null : me.value?.user;
  const stored = useLoaded(async () => (user ? load() : null), user ?? '').value;
  const has = ({ id }: ScheduledEvent) =>
    clicks.value[`${user} ${id}`] ??
    stored?.reminders.some((reminder) => reminder.id === id) ??
    false;
  const set = async (event: ScheduledEvent, isWanted: boolean) => {
    clicks.value = { ...clicks.peek(), [`${user} ${event.id}`]: isWanted };
    const answer = isWanted
      ? await ask('PUT', `${apiPath(event)}/reminder`)
      : await ask('DELETE', `/api/me/reminders/${event.id}`);
    if (answer.ok) return;
    clicks.value = { ...clicks.peek(), [`${user} ${event.id}`]: !isWanted };
    toast(explain(answer));
  };
  useLayoutEffect(() => {
    if (user === undefined || !events) return;
    const id = takeWish('remind'); // a visitor who returns has given up
    const wanted = events.find((event) => event.id === id);
    if (user !== null && wanted) void set(wanted, true);
  }, [user, events === undefined]);
  const toggle = (event: ScheduledEvent) => {
    if (user !== null) return void set(event, !has(event));
    keepWish('remind', event.id);
    go(logInPath());
  };
  return { has, toggle, isUnreachable: stored?.by_push === false && !stored.by_mail };
}

interface ButtonProps {
  event: ScheduledEvent;
  reminders: Reminders;
  now: number;
}

export function RemindButton({ event, reminders, now }: ButtonProps) {
  const isOn = reminders.has(event);
  const hasLater = event.until
    ? Date.parse(event.until) - Date.parse(event.date ?? '') >= WEEK_MS && event.end_ms > now
    : event.weekly;
  if (event.cancelled || (!hasLater && event.start_ms <= now)) return null;
  return (
    <button type="button" class="btn" aria-pressed={isOn} onClick={() => reminders.toggle(event)}>
      <Icon name={isOn ? 'check' : 'bell'} />
      {t.remindMe}
    </button>
  );
}

interface NoteProps {
  events: ScheduledEvent[];
  reminders: Reminders;
}

export function UnreachableNote({ events, reminders }: NoteProps) {
  if (!reminders.isUnreachable || !events.some(reminders.has)) return null;
  return (
    <p class="note warn" role="status">
      <Icon name="info" />
      <a href="/-/account/notifications">{t.reminderNeedsWay}</a>
    </p>
  );
}
