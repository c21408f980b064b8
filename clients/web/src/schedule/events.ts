// A channel's schedule, as its node gives it.
import { useChannelState } from '../app/channel_state';
import type { Loaded } from '../app/hooks';
import { json, type EventList, type ScheduledEvent } from '../net/api';

const REFRESH_MS = 30_000;

export interface Schedule {
  events: ScheduledEvent[];
  /** The node's time: the device's clock may be wrong. */
  now(): number;
}

export const schedulePath = (channel: string) => `/api/channels/${channel}/schedule` as const;
export const apiPath = (event: ScheduledEvent) =>
  `${schedulePath(event.channel)}/${event.id}` as const;
export const pagePath = (event: ScheduledEvent) => `/${event.channel}/event/${event.id}`;

async function load(channel: string, isRefresh: boolean): Promise<Schedule> {
  const answer = await json<EventList>(schedulePath(channel), isRefresh);
  const aheadMs = answer ? answer.now_ms - Date.now() : 0;
  return { events: answer?.events ?? [], now: () => Date.now() + aheadMs };
}

export function useSchedule(channel: string): Loaded<Schedule> {
  return useChannelState(channel, (isRefresh) => load(channel, isRefresh), REFRESH_MS);
}

/** Those that have not ended. */
export function upcoming(schedule: Schedule): ScheduledEvent[] {
  return schedule.events.filter((event) => event.end_ms > schedule.now());
}
