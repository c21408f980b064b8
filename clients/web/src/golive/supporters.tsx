// Who follows the channel, and who subscribes to it.
import type { ComponentChildren } from 'preact';
import { day } from '../app/format';
import type { Follower, Subscriber } from '../net/api';
import { Name } from '../parts/name';
import { Rows } from '../parts/list';
import { useList } from '../parts/use_list';
import { Pebble } from '../parts/pebble';
import { t } from '../text';
import { tierName } from '../tiers/names';

function Person({ who, about }: { who: Follower | Subscriber; about: string }) {
  return (
    <li>
      <Pebble user={who.user} text={who.user} size="s" />
      <div class="grow">
        <strong>
          <Name account={who.user} shown={who.shown_name} />
        </strong>
        <p class="muted small">{about}</p>
      </div>
    </li>
  );
}

function describe(channel: string, s: Subscriber): string {
  const parts = [tierName(channel, s.tier), t.monthsLong(s.months_total)];
  return [...parts, ...(s.gift ? [t.giftKind] : [])].join(' · ');
}

interface PeopleProps<T> {
  title: string;
  path: string;
  member: string;
  item: (person: T) => ComponentChildren;
}

function People<T>({ title, path, member, item }: PeopleProps<T>) {
  const list = useList<T>(path, member);
  return (
    <section class="box stack" aria-label={title}>
      <h2>{title}</h2>
      <Rows list={list} empty={t.nobodyYet}>
        {item}
      </Rows>
    </section>
  );
}

export function Supporters({ channel, hasMoney }: { channel: string; hasMoney: boolean }) {
  return (
    <div class="cols">
      <People<Follower>
        title={t.followerList}
        path={`/api/channels/${channel}/followers`}
        member="followers"
        item={(f) => <Person key={f.user} who={f} about={t.sinceDay(day(f.since_ms))} />}
      />
      {hasMoney && (
        <People<Subscriber>
          title={t.subscriberList}
          path={`/api/channels/${channel}/subscribers`}
          member="subscribers"
          item={(s) => <Person key={s.user} who={s} about={describe(channel, s)} />}
        />
      )}
    </div>
  );
}
