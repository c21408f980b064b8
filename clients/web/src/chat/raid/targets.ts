// The live channels that an owner can choose for a raid.
import { useLayoutEffect } from 'preact/hooks';
import { useLoaded } from '../../app/hooks';
import { news } from '../../app/news';
import {
  json,
  streams,
  type Found,
  type FoundChannel,
  type News,
  type Stream,
} from '../../net/api';
import { sleep } from '../../net/nodes';
import { comparable } from '../../text/forms';

const LISTED = 100;
const FOUND = 20;
const REFRESH_MS = 10_000;
const TYPING_MS = 250;

type Known = Stream | News | (FoundChannel & { channel: string });
export type Target = Known & { viewers?: number };

function matches(target: Target, typed: string): boolean {
  const { channel, channel_shown_name: shown = '', title, category } = target;
  return comparable(`${channel} ${shown} ${title} ${category}`).includes(comparable(typed));
}

/** The site's search also knows the live channels behind the first page of the list. */
function useFound(typed: string, isNeeded: boolean): Target[] {
  const text = isNeeded ? typed : '';
  let isCurrent = true;
  useLayoutEffect(() => () => void (isCurrent = false), [text]);
  const find = async () => {
    await sleep(TYPING_MS);
    if (text === '' || !isCurrent) return [];
    const query = new URLSearchParams({ q: text, limit: String(FOUND) });
    const channels = (await json<Found>(`/api/search?${query}`, true))?.channels ?? [];
    return channels.filter((c) => c.live).map((c) => ({ ...c, channel: c.name }));
  };
  return useLoaded(find, text).value ?? [];
}

/** undefined: they are loading. Protected streams are left out, because they can't be raided. */
export function useTargets(own: string, typed: string) {
  const load = (isRefresh: boolean) => streams({ order: 'viewers', limit: LISTED }, isRefresh);
  const { value: page, failed } = useLoaded(load, '', REFRESH_MS);
  const found = useFound(typed, Boolean(page?.next));
  const listed: Target[] = page?.streams ?? [];
  const followed = news.value
    .filter((item) => !item.unlisted)
    .map((item) => listed.find((s) => s.channel === item.channel) ?? item);
  const seen = new Set([own]);
  const isNew = ({ channel }: Target) => !seen.has(channel) && Boolean(seen.add(channel));
  const matching = (targets: Target[]) => targets.filter((target) => matches(target, typed));
  const groups = {
    followed: matching(followed).filter(isNew),
    others: [...matching(listed), ...found].filter(isNew),
  };
  return page || failed ? groups : undefined;
}
