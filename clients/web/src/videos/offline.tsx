// What a channel shows while it is not live: its next event, and its latest videos.
import type { ComponentChildren } from 'preact';
import { ago } from '../app/format';
import { useLoaded } from '../app/hooks';
import type { ScheduledEvent } from '../net/api';
import { Icon } from '../parts/icon';
import { StageMessage } from '../player/stage';
import { upcoming, useSchedule } from '../schedule/events';
import { useReminders } from '../schedule/remind';
import { Cancellations, When } from '../schedule/row';
import { t } from '../text';
import { CollectionCards } from './collections';
import { VideoCards } from './library';
import { tabLink } from './links';
import { lastLiveMs, useCollections, useVideos } from './requests';

const SHELF_SIZE = 6;

function NextEvent({ events, now }: { events: ScheduledEvent[]; now: number }) {
  const reminders = useReminders(events);
  const event = events.reduce((first, other) => (other.start_ms < first.start_ms ? other : first));
  const isOn = reminders.has(event);
  return (
    <>
      <div class="next-event">
        <strong class="two" dir="auto">
          {event.title}
        </strong>
        <p>
          <When event={event} />
        </p>
        <Cancellations event={event} />
      </div>
      {event.start_ms <= now ? (
        <p>{t.startsHere}</p>
      ) : (
        <button
          type="button"
          class="btn main"
          aria-pressed={isOn}
          onClick={() => reminders.toggle(event)}
        >
          <Icon name={isOn ? 'check' : 'bell'} />
          {t.tellMeAtStart}
        </button>
      )}
    </>
  );
}

interface StageProps {
  channel: string;
  who: string;
  picture?: string;
  isTall: boolean;
}

export function OfflineStage({ channel, who, picture, isTall }: StageProps) {
  const lastMs = useLoaded(() => lastLiveMs(channel), channel).value;
  const schedule = useSchedule(channel, true).value;
  const events = schedule ? upcoming(schedule).filter((event) => !event.cancelled) : [];
  const otherwise = <p>{lastMs ? t.lastLive(ago(lastMs)) : t.startsHere}</p>;
  return (
    <StageMessage isTall={isTall || Boolean(picture)} picture={picture} title={t.isOffline(who)}>
      {schedule && events.length > 0 ? (
        <NextEvent events={events} now={schedule.now()} />
      ) : (
        otherwise
      )}
    </StageMessage>
  );
}

function Shelf(props: { title: string; all: string; href: string; children: ComponentChildren }) {
  return (
    <section>
      <div class="head">
        <h2>{props.title}</h2>
        <a href={props.href}>{props.all}</a>
      </div>
      {props.children}
    </section>
  );
}

export function Latest({ channel }: { channel: string }) {
  const videos = useVideos(channel, { order: 'newest' }, SHELF_SIZE).items ?? [];
  const collections = useCollections(channel, SHELF_SIZE).items ?? [];
  return (
    <>
      {videos.length > 0 && (
        <Shelf title={t.latestVideos} all={t.allVideos} href={tabLink(channel, 'videos')}>
          <VideoCards channel={channel} videos={videos} />
        </Shelf>
      )}
      {collections.length > 0 && (
        <Shelf title={t.collections} all={t.allCollections} href={tabLink(channel, 'collections')}>
          <CollectionCards channel={channel} items={collections} />
        </Shelf>
      )}
    </>
  );
}
