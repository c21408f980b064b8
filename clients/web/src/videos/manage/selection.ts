// The selected videos of a table. They need not be among its loaded pages.
import { useRef, useState } from 'preact/hooks';
import type { Broadcast } from '../../net/api';

export interface Selection {
  videos: Broadcast[];
  has: (video: Broadcast) => boolean;
  add: (videos: Broadcast[]) => void;
  remove: (ids: string[]) => void;
  clear: () => void;
  /** `isRange`: with all rows between this one and the one that was toggled before. */
  toggle: (video: Broadcast, isRange: boolean) => void;
}

const byId = (videos: Broadcast[]) => new Map(videos.map((video) => [video.broadcast, video]));

export function useSelection(rows: Broadcast[]): Selection {
  const [chosen, choose] = useState(byId([]));
  const lastToggled = useRef('');
  const has = (video: Broadcast) => chosen.has(video.broadcast);
  const add = (videos: Broadcast[]) => choose((old) => byId([...old.values(), ...videos]));
  const remove = (ids: string[]) => {
    const removed = new Set(ids);
    choose((old) => new Map([...old].filter(([id]) => !removed.has(id))));
  };
  const toggle = (video: Broadcast, isRange: boolean) => {
    const to = rows.indexOf(video);
    const from = isRange ? rows.findIndex((row) => row.broadcast === lastToggled.current) : -1;
    const range = from < 0 ? [video] : rows.slice(Math.min(from, to), Math.max(from, to) + 1);
    lastToggled.current = video.broadcast;
    if (has(video)) remove(range.map((row) => row.broadcast));
    else add(range);
  };
  const current = byId(rows);
  const videos = [...chosen].map(([id, video]) => current.get(id) ?? video);
  return { videos, has, add, remove, toggle, clear: () => choose(byId([])) };
}
