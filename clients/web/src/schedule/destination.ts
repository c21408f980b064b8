// Where the URL of an event leads: to its stream, to its recording, or nowhere yet.
import { liveRefusalOf } from '../audience/guard';
import type { ScheduledEvent, Stream } from '../net/api';
import { tabLink, videoLink } from '../videos/links';
import { EARLY_MS } from './events';
import type { Videos } from './videos';

interface Facts {
  channel: string;
  /** undefined: it is no longer on the schedule. */
  event: ScheduledEvent | undefined;
  stream: Stream | null;
  videos: Videos;
  now: number;
}

function isOnAir({ event, stream, videos, now }: Facts): boolean {
  if (!stream) return false;
  if (videos.items?.some((video) => video.broadcast === stream.broadcast)) return true;
  if (!event || event.cancelled || now >= event.end_ms) return false;
  // Before the start, the stream may be that of the event before. Nodes of 0.4 name no stream.
  const mayBeEarly = stream.title === event.title || event.date === undefined;
  return now >= event.start_ms - (mayBeEarly ? EARLY_MS : 0);
}

/** The channel's page then asks for the log-in, the password or the subscription. */
function isOnBehindRefusal({ channel, event, videos, now }: Facts): boolean {
  if (!liveRefusalOf(channel) || !event || event.cancelled) return false;
  const newest = videos.items?.[0];
  if (newest && newest.date === event.date) return newest.live;
  return now >= event.start_ms && now < event.end_ms;
}

export function destinationOf(facts: Facts): string | undefined {
  const { channel, event, videos, now } = facts;
  if (isOnAir(facts) || isOnBehindRefusal(facts)) return tabLink(channel, 'home');
  const [video, another] = videos.items ?? [];
  if (!video || another || event?.weekly) return undefined;
  const wasRehearsal =
    event && now < event.end_ms && video.started_ms + video.duration_ms < event.start_ms;
  return wasRehearsal ? undefined : videoLink(channel, video.broadcast);
}
