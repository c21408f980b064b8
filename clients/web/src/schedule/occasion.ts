// What the URL of an event shows now, on its page and in a frame.
import { useChannelState } from '../app/channel_state';
import { useLoaded } from '../app/hooks';
import * as api from '../net/api';
import type { ScheduledEvent } from '../net/api';
import { useNow } from './countdown';
import { destinationOf } from './destination';
import { apiPath, type Schedule } from './events';
import { useVideos } from './videos';

const LIVE_MS = 3000;

export interface Address {
  name: string;
  id: string;
  /** One date of a weekly event. */
  date: string | undefined;
}

/** Without what may follow a link in a sentence. An impossible date shows the whole series. */
export function dateIn(query: URLSearchParams): string | undefined {
  const date = /^20\d\d-\d\d-\d\d/.exec(query.get('date') ?? '')?.[0] ?? '';
  return new Date(date).getUTCDate() === Number(date.slice(-2)) ? date : undefined;
}

/** One date of a series, as a single event. null: the series has no such date. */
async function loadDate(event: ScheduledEvent, date: string): Promise<ScheduledEvent | null> {
  const list = await api.json<api.EventDateList>(`${apiPath(event)}/dates?from=${date}&limit=1`);
  const found = list?.dates.find((one) => one.date === date);
  const single = { weekly: false, until: undefined, cancelled: false, moved: false, holiday: '' };
  return found ? { ...event, ...single, ...found } : null;
}

export function useOccasion({ name, id, date }: Address, schedule: Schedule) {
  const now = useNow(schedule);
  const listed = schedule.events.find((one) => one.id === id);
  const version = JSON.stringify([listed, schedule.holidays]);
  const ofDate = useLoaded(async () => (listed && date ? loadDate(listed, date) : null), version);
  const event = date ? (ofDate.value ?? undefined) : listed;
  const videos = useVideos(name, id, date);
  const loadStream = async (isRefresh: boolean) => (await api.stream(name, isRefresh)) ?? null;
  const { value: stream, failed } = useChannelState(name, loadStream, LIVE_MS);
  const isLoading = (date && ofDate.value === undefined) || (!videos.items && !videos.problem);
  const isKnown = !isLoading && (stream !== undefined || failed);
  const destination =
    isKnown && destinationOf({ channel: name, event, stream: stream ?? null, videos, now });
  const title = event?.title ?? videos.items?.[0]?.title;
  return { now, listed, version, ofDate, event, videos, stream, isLoading, destination, title };
}
