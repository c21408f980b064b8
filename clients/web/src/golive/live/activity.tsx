// The newest events of a channel.
import { useLayoutEffect } from 'preact/hooks';
import { ago, money } from '../../app/format';
import { useLoaded } from '../../app/hooks';
import type { RoomState } from '../../chat/state';
import { ask, type ActivityEvent, type ActivityList } from '../../net/api';
import { Icon } from '../../parts/icon';
import type { IconName } from '../../parts/icons';
import { Rows } from '../../parts/list';
import { useSlices } from '../../parts/use_list';
import { t } from '../../text';
import { withTierName } from '../../tiers/names';
import { useRaids, type Raid } from './raiders';

const REFRESH_MS = 10_000;
const GATHER_MS = 1000;
const PAGE = 12;
const ICONS: Record<string, IconName> = {
  follow: 'plus',
  sub: 'star',
  start: 'cam',
  title: 'info',
  ban: 'ban',
  gifts: 'gift',
  tip: 'gem',
  raided: 'users',
};

function describe(e: ActivityEvent | Raid): string {
  if ('viewers' in e) return t.raided(e.user, e.viewers);
  const { by, tier = 1, count = 1, minor = 0, currency = 'usd', digits = 2 } = e;
  const who = e.display_name || e.user || t.somebody;
  if (e.kind === 'tip') return t.tipFrom(who, money(minor, { currency, digits }));
  if (e.kind === 'gifts') return t.giftedToRoom(who, count, tier);
  if (by !== undefined) return t.giftedToUser(by || t.somebody, who, tier);
  return t.events[e.kind]?.(who, e.text) ?? e.text;
}

/** Calls `refresh` soon after the room has told of an event, at most once a second. */
function useNews(room: RoomState | undefined, refresh: () => void): void {
  useLayoutEffect(() => {
    let timer: number | undefined;
    const stop = room?.newest.subscribe((e) => {
      if (e?.type !== 'follow' && e?.type !== 'notice') return;
      timer ??= window.setTimeout(() => {
        timer = undefined;
        refresh();
      }, GATHER_MS);
    });
    return () => {
      stop?.();
      clearTimeout(timer);
    };
  }, [room]);
}

export function Activity({ channel, room }: { channel: string; room: RoomState | undefined }) {
  const { value, again } = useLoaded(
    () => ask<ActivityList>('GET', `/api/channels/${channel}/activity`),
    channel,
    REFRESH_MS,
  );
  useNews(room, again);
  const raids = useRaids(channel, room);
  const events = [...(value?.ok ? value.value.activity : []), ...raids].sort(
    (a, b) => b.at_ms - a.at_ms,
  );
  const list = useSlices('activity', value && events, PAGE);
  return (
    <section class="box stack show-activity" aria-label={t.justNow} tabIndex={0}>
      <h2>{t.justNow}</h2>
      <Rows list={list} empty={t.nothingYet}>
        {(e) => (
          <li key={`${e.at_ms}${e.kind}${e.user}`}>
            <Icon name={ICONS[e.kind] ?? 'info'} class="good" />
            <div class="grow">
              <bdi>{withTierName(describe(e), channel, ('tier' in e && e.tier) || 0)}</bdi>
            </div>
            <time class="muted small">{ago(e.at_ms)}</time>
          </li>
        )}
      </Rows>
    </section>
  );
}
