// The stage's part of the HTTP API. The talk learns of each change from the node.
import { useState } from 'preact/hooks';
import { useLoaded } from '../app/hooks';
import { toast } from '../app/toast';
import { ask, type Result, type Speaker, type Stage } from '../net/api';
import { explain } from '../parts/problem';

const OPEN_REFRESH_MS = 2000;
const CLOSED_REFRESH_MS = 10_000;

export const stagePath = (channel: string) => `/api/channels/${channel}/stage` as const;

/** Tells the user of a failure. True: there was none. */
export async function succeeds(request: Promise<Result<unknown>>): Promise<boolean> {
  const answer = await request;
  if (!answer.ok) toast(explain(answer));
  return answer.ok;
}

export type StageChange = Partial<Pick<Stage, 'open' | 'layout' | 'featured'>>;
export type SpeakerChange = Partial<Pick<Speaker, 'muted' | 'may_broadcast'>> & {
  state?: 'backstage' | 'on_air';
};

export const changeStage = (channel: string, change: StageChange) =>
  succeeds(ask('PATCH', stagePath(channel), change));

export const changeSpeaker = (channel: string, id: number, change: SpeakerChange) =>
  succeeds(ask('PATCH', `${stagePath(channel)}/speakers/${id}`, change));

export const removeSpeaker = (channel: string, id: number) =>
  succeeds(ask('DELETE', `${stagePath(channel)}/speakers/${id}`));

/** For a page that is not in the talk. A failed refresh keeps the last state. */
export function useStage(channel: string): { stage: Stage | undefined; again: () => void } {
  const [isOpen, noteOpen] = useState(false);
  const load = async () => {
    const answer = await ask<Stage>('GET', stagePath(channel));
    if (!answer.ok) return undefined;
    noteOpen(answer.value.open);
    return answer.value;
  };
  const everyMs = isOpen ? OPEN_REFRESH_MS : CLOSED_REFRESH_MS;
  const loaded = useLoaded(load, `${channel} ${everyMs}`, everyMs, undefined, true);
  return { stage: loaded.value, again: () => loaded.again() };
}
