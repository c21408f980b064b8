// A scheduled event: its countdown, until the stream or the recording takes its place.
import { useEffect } from 'preact/hooks';
import { useLoaded, useTitle } from '../app/hooks';
import { go, type Place } from '../app/router';
import { LiveRefused, liveRefusalOf } from '../audience/guard';
import * as api from '../net/api';
import type { ScheduledEvent } from '../net/api';
import { withTicket } from '../net/tickets';
import { CardsLoading } from '../parts/cards_loading';
import { ChannelAvatar, ChannelName } from '../parts/channel_identity';
import { Empty, NoAnswer } from '../parts/empty';
import { CopyField } from '../parts/field';
import { Icon } from '../parts/icon';
import { LinkedText } from '../parts/linked_text';
import { ShareButton } from '../parts/share';
import { Countdown } from '../schedule/countdown';
import { Dates } from '../schedule/dates';
import { apiPath, pagePath, useSchedule } from '../schedule/events';
import type { Schedule } from '../schedule/events';
import { dateIn, useOccasion, type Address } from '../schedule/occasion';
import { RemindButton, UnreachableNote, useReminders } from '../schedule/remind';
import { Cancellations, When } from '../schedule/row';
import { EventVideos } from '../schedule/videos';
import { t } from '../text';

function Host({ name, isLive }: { name: string; isLive: boolean }) {
  const channel = useLoaded(() => api.channel(name), name).value;
  return (
    <div class="box row wrap">
      <ChannelAvatar name={name} of={channel} size="l" />
      <strong class="grow">
        <ChannelName name={name} of={channel} />
      </strong>
      <a class={isLive ? 'btn main' : 'btn'} href={`/${name}`}>
        {isLive ? t.watchLiveNow : t.toChannel}
      </a>
    </div>
  );
}

function Announcement({ event, date, now }: { event: ScheduledEvent; date?: string; now: number }) {
  const reminders = useReminders([event]);
  return (
    <div class="box stack">
      <h1 class="event-text">
        <bdi>{event.title}</bdi>
      </h1>
      <p>
        <When event={event} />
      </p>
      {!date && <Cancellations event={event} />}
      <Countdown event={event} now={now} />
      <div class="row wrap">
        <RemindButton event={event} reminders={reminders} now={now} />
        {now < event.end_ms && !event.cancelled && (
          <a class="btn" href={withTicket(`${apiPath(event)}/event.ics`)} download>
            <Icon name="dl" />
            {t.addToCalendar}
          </a>
        )}
        {date && (
          <a class="btn" href={pagePath(event)}>
            {t.eventAllDates}
          </a>
        )}
        <ShareButton
          path={pagePath(event, date)}
          embed={`/embed/${event.channel}/event-${event.id}${date ? `?date=${date}` : ''}`}
          title={event.title}
        />
      </div>
      <UnreachableNote events={[event]} reminders={reminders} />
      {event.description && (
        <p class="text event-text" dir="auto">
          <LinkedText text={event.description} />
        </p>
      )}
      <CopyField label={t.link} value={new URL(pagePath(event, date), location.origin).href} />
    </div>
  );
}

function Content({ name, id, date, schedule }: Address & { schedule: Schedule }) {
  const { now, listed, version, ofDate, event, videos, stream, isLoading, destination, title } =
    useOccasion({ name, id, date }, schedule);
  useTitle(title);
  useEffect(() => {
    if (destination) go(destination, 'replace');
  }, [destination]);
  if (ofDate.failed) return <NoAnswer again={ofDate.again} />;
  if (isLoading || destination) return <CardsLoading n={1} />;
  const mayBeHidden = !listed && schedule.isPartial;
  const refusal = title === undefined && mayBeHidden && liveRefusalOf(name);
  if (refusal) return <LiveRefused why={refusal} level={1} />;
  if (title === undefined && !videos.first?.is_partial && !videos.problem) {
    return (
      <Empty title={t.noEvent} level={1}>
        {mayBeHidden && <p>{t.eventMayBeProtected}</p>}
        <a class="btn" href={listed ? pagePath(listed) : `/${name}`}>
          {listed ? t.eventAllDates : t.toChannel}
        </a>
      </Empty>
    );
  }
  const isOver = !event || (now >= event.end_ms && !event.cancelled && !event.rerun);
  return (
    <div class="stack wide-gap">
      {event ? (
        <Announcement event={event} date={date} now={now} />
      ) : (
        <h1 class="event-text">
          <bdi>{title || t.eventOver}</bdi>
        </h1>
      )}
      <EventVideos channel={name} videos={videos} isExpected={isOver} />
      {event?.weekly && <Dates key={version} event={event} />}
      <Host name={name} isLive={Boolean(stream)} />
    </div>
  );
}

export default function OneEvent({ name, id, query }: Place) {
  const { value: schedule, failed, again } = useSchedule(name);
  const date = dateIn(query);
  const waiting = failed ? <NoAnswer again={again} /> : <CardsLoading n={1} />;
  return (
    <main class="page mid" id="main" tabIndex={-1}>
      {schedule ? (
        <Content key={`${id} ${date}`} name={name} id={id} date={date} schedule={schedule} />
      ) : (
        waiting
      )}
    </main>
  );
}
