// The raids that a channel has received. Only its room tells of them, so this browser keeps them.
import { useLayoutEffect, useState } from 'preact/hooks';
import { recall, remember } from '../../app/store';
import type { RoomState } from '../../chat/state';
import { siteTime } from '../../net/clock';

const KEPT_MS = 24 * 3_600_000; // as the node's activity
const KEPT = 50;

export interface Raid {
  kind: 'raided';
  /** The raiding channel. */
  user: string;
  viewers: number;
  at_ms: number;
}

function stored(key: string): Raid[] {
  try {
    const raids = JSON.parse(recall(key) ?? '[]') as Raid[];
    return raids.filter((raid) => raid.at_ms > siteTime() - KEPT_MS).slice(-KEPT);
  } catch {
    return [];
  }
}

export function useRaids(channel: string, room: RoomState | undefined): Raid[] {
  const key = `raiders.${channel}`;
  const [raids, setRaids] = useState(() => stored(key));
  useLayoutEffect(
    () =>
      room?.newest.subscribe((e) => {
        if (e?.type !== 'raided') return;
        const raid: Raid = { kind: 'raided', user: e.channel, viewers: e.viewers, at_ms: e.time };
        const others = stored(key).filter((r) => r.at_ms !== raid.at_ms || r.user !== raid.user);
        remember(key, JSON.stringify([...others, raid]));
        setRaids(stored(key));
      }),
    [room],
  );
  return raids;
}
