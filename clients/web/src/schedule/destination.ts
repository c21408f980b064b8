// Where the URL of an event leads: to its stream, to its recording, or nowhere yet.
import type { ScheduledEvent, Stream } from '../net/api';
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

export function destinationOf(facts: Facts): string | undefined {
  const { channel, event, videos, now } = facts;
  if (isOnAir(facts)) return `/${channel}`;
  const [video, another] = videos.items ?? [];
  if (!video || another || event?.weekly) return undefined;
  const wasRehearsal =
    event && now < event.end_ms && video.started_ms + video.duration_ms < event.start_ms;
  return wasRehearsal ? undefined : `/${channel}/vod/${video.broadcast}`;
}
