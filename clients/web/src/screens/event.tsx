// An event of a channel's schedule: its countdown, until the stream takes its place.
import { useEffect, useState } from 'preact/hooks';
import { useChannelState } from '../app/channel_state';
import { clock, span } from '../app/format';
import { useLoaded, useTitle } from '../app/hooks';
import { go, type Place } from '../app/router';
import * as api from '../net/api';
import type { ScheduledEvent } from '../net/api';
import { withTicket } from '../net/tickets';
import { CardsLoading } from '../parts/cards';
import { Empty, NoAnswer } from '../parts/empty';
import { CopyField } from '../parts/field';
import { Icon } from '../parts/icon';
import { Pebble } from '../parts/pebble';
import { apiPath, pagePath, useSchedule } from '../schedule/events';
import type { Schedule } from '../schedule/events';
import { RemindButton, UnreachableNote, useReminders } from '../schedule/remind';
import { When } from '../schedule/row';
import { t } from '../text';

const LIVE_MS = 3000;
const EARLY_MS = 30 * 60_000; // an earlier stream is another one
const DAY_S = 86_400;

function useNow(schedule: Schedule): number {
  const [, tick] = useState(0);
  useEffect(() => {
    const timer = setInterval(() => tick((n) => n + 1), 1000);
    return () => clearInterval(timer);
  }, []);
  return schedule.now();
}

function Countdown({ event, now }: { event: ScheduledEvent; now: number }) {
  if (now >= event.end_ms) return <p class="big">{t.eventOver}</p>;
  if (now >= event.start_ms) return <p class="big">{t.eventAwaited}</p>;
  const seconds = Math.ceil((event.start_ms - now) / 1000);
  const rest = seconds % DAY_S;
  return (
    <p role="timer">
      <span class="muted">{t.untilStart}</span>
      <br />
      <span class="big num">
        {seconds >= DAY_S && `${span(seconds - rest)} · `}
        <bdi>{clock(rest)}</bdi>
      </span>
    </p>
  );
}

function Host({ name, isLive }: { name: string; isLive: boolean }) {
  const channel = useLoaded(() => api.channel(name), name).value;
  const who = channel?.owner_shown_name ?? channel?.owner_display_name ?? name;
  return (
    <div class="box row wrap">
      <Pebble user={channel?.owner ?? name} text={who} size="l" />
      <strong class="grow">
        <bdi>{who}</bdi>
      </strong>
      <a class={isLive ? 'btn main' : 'btn'} href={`/${name}`}>
        {isLive ? t.watchLiveNow : t.toChannel}
      </a>
    </div>
  );
}

function Announcement({ event, schedule }: { event: ScheduledEvent; schedule: Schedule }) {
  const name = event.channel;
  const now = useNow(schedule);
  const reminders = useReminders([event]);
  const isStreaming = async (isRefresh: boolean) => Boolean(await api.stream(name, isRefresh));
  const isLive = useChannelState(name, isStreaming, LIVE_MS).value === true;
  const isOn = isLive && now >= event.start_ms - EARLY_MS && now < event.end_ms;
  useEffect(() => {
    if (isOn) go(`/${name}`, 'replace');
  }, [isOn]);
  return (
    <div class="stack wide-gap">
      <div class="box stack">
        <h1 class="event-text">
          <bdi>{event.title}</bdi>
        </h1>
        <p>
          <When event={event} />
        </p>
        <Countdown event={event} now={now} />
        <div class="row wrap">
          <RemindButton event={event} reminders={reminders} now={now} />
          <a class="btn" href={withTicket(`${apiPath(event)}/event.ics`)} download>
            <Icon name="dl" />
            {t.addToCalendar}
          </a>
        </div>
        <UnreachableNote events={[event]} reminders={reminders} />
        {event.description && (
          <p class="text event-text" dir="auto">
            {event.description}
          </p>
        )}
        <CopyField label={t.link} value={new URL(pagePath(event), location.origin).href} />
      </div>
      <Host name={name} isLive={isLive} />
    </div>
  );
}

function Content({ name, id }: { name: string; id: string }) {
  const { value: schedule, failed, again } = useSchedule(name);
  const event = schedule?.events.find((e) => e.id === id);
  useTitle(event?.title);
  if (!schedule) return failed ? <NoAnswer again={again} /> : <CardsLoading n={1} />;
  if (event) return <Announcement key={id} event={event} schedule={schedule} />;
  return (
    <Empty title={t.noEvent} level={1}>
      <a class="btn" href={`/${name}`}>
        {t.toChannel}
      </a>
    </Empty>
  );
}

export default function OneEvent({ name, id }: Place) {
  return (
    <main class="page mid" id="main" tabIndex={-1}>
      <Content name={name} id={id} />
    </main>
  );
}
