// What a channel shows while it is not live: its next event, and its latest videos.
import type { ComponentChildren } from 'preact';
import { ago } from '../app/format';
import { useLoaded } from '../app/hooks';
import type { ScheduledEvent } from '../net/api';
import { Icon } from '../parts/icon';
import { Shelf } from '../parts/shelf';
import { StageMessage } from '../player/stage';
import { Countdown, useNow } from '../schedule/countdown';
import { upcoming, useSchedule, type Schedule } from '../schedule/events';
import { useReminders } from '../schedule/remind';
import { Cancellations, When } from '../schedule/row';
import { t } from '../text';
import { CollectionCards } from './collections';
import { VideoCards } from './library';
import { tabLink } from './links';
import { lastLiveMs, useCollections, useVideos } from './requests';

const SHELF_SIZE = 6;

function TellMeButton({ event, events }: { event: ScheduledEvent; events: ScheduledEvent[] }) {
  const reminders = useReminders(events);
  const isOn = reminders.has(event);
  return (
    <button
      type="button"
      class="btn main"
      aria-pressed={isOn}
      onClick={() => reminders.toggle(event)}
    >
      <Icon name={isOn ? 'check' : 'bell'} />
      {t.tellMeAtStart}
    </button>
  );
}

function TimeLeft({ event, schedule }: { event: ScheduledEvent; schedule: Schedule }) {
  return <Countdown event={event} now={useNow(schedule)} />;
}

function NextEvent({ event, schedule }: { event: ScheduledEvent; schedule: Schedule }) {
  return (
    <div class="next-event">
      <strong class="two" dir="auto">
        {event.title}
      </strong>
      <p>
        <When event={event} />
      </p>
      <Cancellations event={event} />
      <TimeLeft event={event} schedule={schedule} />
    </div>
  );
}

interface StageProps {
  channel: string;
  who: string;
  picture?: string;
  /** A stream has ended while this page was open. */
  wasLive: boolean;
  /** What a frame offers instead of the reminder, which needs a log-in. */
  offer?: ComponentChildren;
}

export function OfflineStage({ channel, who, picture, wasLive, offer }: StageProps) {
  const lastMs = useLoaded(() => lastLiveMs(channel), channel).value;
  const schedule = useSchedule(channel, true).value;
  const events = schedule ? upcoming(schedule).sort((a, b) => a.start_ms - b.start_ms) : [];
  const [next] = events;
  const ownOffer = () => {
    // At the end of a stream, the button would make all its viewers ask a node at once.
    if (schedule && next && next.start_ms > schedule.now() && !wasLive)
      return <TellMeButton event={next} events={events} />;
    return next || !lastMs ? <p>{t.startsHere}</p> : null;
  };
  return (
    <StageMessage isTall={wasLive || Boolean(picture)} picture={picture} title={t.isOffline(who)}>
      {schedule && next && <NextEvent event={next} schedule={schedule} />}
      {!next && lastMs ? <p>{t.lastLive(ago(lastMs))}</p> : null}
      {offer ?? ownOffer()}
    </StageMessage>
  );
}

export function Latest({ channel }: { channel: string }) {
  const videos = useVideos(channel, { order: 'newest' }, SHELF_SIZE).items ?? [];
  const collections = useCollections(channel, SHELF_SIZE).items ?? [];
  return (
    <>
      {videos.length > 0 && (
        <Shelf
          title={t.latestVideos}
          tools={<a href={tabLink(channel, 'videos')}>{t.allVideos}</a>}
        >
          <VideoCards channel={channel} videos={videos} />
        </Shelf>
      )}
      {collections.length > 0 && (
        <Shelf
          title={t.collections}
          tools={<a href={tabLink(channel, 'collections')}>{t.allCollections}</a>}
        >
          <CollectionCards channel={channel} items={collections} />
        </Shelf>
      )}
    </>
  );
}
