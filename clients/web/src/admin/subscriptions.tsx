// The subscriptions of all channels, also ended ones.
import { day } from '../app/format';
import { useKept } from '../app/visit';
import type { AdminSubscription } from '../net/api';
import { siteTime } from '../net/clock';
import { Rows } from '../parts/list';
import { useList } from '../parts/use_list';
import { t } from '../text';
import { loadedTierName } from '../tiers/offer';
import { FindChannel } from './find_channel';

function Item({ sub: s }: { sub: AdminSubscription }) {
  const end = s.expires_ms > siteTime() ? t.until : t.endedOn;
  const facts = [
    loadedTierName(s.channel, s.tier),
    t.monthsLong(s.months_total),
    end(day(s.expires_ms)),
  ];
  return (
    <li>
      <div class="grow">
        <strong>
          <bdi>{s.user}</bdi>
        </strong>{' '}
        <span class="muted">{t.inChannel(s.channel)}</span>
        <p class="muted small">{[...facts, ...(s.gift ? [t.giftKind] : [])].join(' · ')}</p>
      </div>
    </li>
  );
}

export function AllSubscriptions() {
  const [channel, find] = useKept('channel', '');
  const query = new URLSearchParams({ partial: '1', ...(channel && { channel }) });
  const list = useList<AdminSubscription>(`/api/admin/subs?${query}`, 'subs');
  return (
    <section class="box stack" aria-label={t.subscriptions}>
      <div class="head">
        <h2>{t.subscriptions}</h2>
        <FindChannel name={channel} find={find} />
      </div>
      <Rows list={list} empty={t.nobodyYet}>
        {(s) => <Item key={`${s.channel}/${s.user}`} sub={s} />}
      </Rows>
    </section>
  );
}
