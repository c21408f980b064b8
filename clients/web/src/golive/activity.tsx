// The newest events of a channel.
import { ago, money } from '../app/format';
import { useLoaded } from '../app/hooks';
import { ask, type ActivityEvent, type ActivityList } from '../net/api';
import { Icon } from '../parts/icon';
import type { IconName } from '../parts/icons';
import { Rows } from '../parts/list';
import { useSlices } from '../parts/use_list';
import { t } from '../text';
import { withTierName } from '../tiers/names';

const REFRESH_MS = 10_000;
const PAGE = 12;
const ICONS: Record<string, IconName> = {
  follow: 'plus',
  sub: 'star',
  start: 'cam',
  title: 'info',
  ban: 'ban',
  gifts: 'gift',
  tip: 'gem',
};

function describe(e: ActivityEvent): string {
  const { by, tier = 1, count = 1, minor = 0, currency = 'usd', digits = 2 } = e;
  const who = e.display_name || e.user || t.somebody;
  if (e.kind === 'tip') return t.tipFrom(who, money(minor, { currency, digits }));
  if (e.kind === 'gifts') return t.giftedToRoom(who, count, tier);
  if (by !== undefined) return t.giftedToUser(by || t.somebody, who, tier);
  return t.events[e.kind]?.(who, e.text) ?? e.text;
}

export function Activity({ channel }: { channel: string }) {
  const { value } = useLoaded(
    () => ask<ActivityList>('GET', `/api/channels/${channel}/activity`),
    channel,
    REFRESH_MS,
  );
  const events = value?.ok ? value.value.activity : [];
  const list = useSlices('activity', value && events, PAGE);
  return (
    <div class="box stack">
      <h2>{t.justNow}</h2>
      <Rows list={list} empty={t.nothingYet}>
        {(e) => (
          <li key={`${e.at_ms}${e.kind}${e.user}`}>
            <Icon name={ICONS[e.kind] ?? 'info'} class="good" />
            <div class="grow">
              <bdi>{withTierName(describe(e), channel, e.tier ?? 0)}</bdi>
            </div>
            <time class="muted small">{ago(e.at_ms)}</time>
          </li>
        )}
      </Rows>
    </div>
  );
}
