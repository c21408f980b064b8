// The subscriptions of all channels, also ended ones.
import { useState } from 'preact/hooks';
import { day } from '../app/format';
import type { AdminSubscription } from '../net/api';
import { siteTime } from '../net/clock';
import { PagedList } from '../parts/paged';
import { t } from '../text';
import { FindChannel } from './find_channel';

function Item({ sub: s }: { sub: AdminSubscription }) {
  const end = s.expires_ms > siteTime() ? t.until : t.endedOn;
  const facts = [t.tierOf(s.tier), t.monthsLong(s.months_total), end(day(s.expires_ms))];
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
  const [channel, find] = useState('');
  const filter = channel ? `${new URLSearchParams({ channel })}&` : '';
  return (
    <PagedList<AdminSubscription>
      title={t.subscriptions}
      path={`/api/admin/subs?partial=1&${filter}`}
      member="subs"
      item={(s) => <Item key={`${s.channel}/${s.user}`} sub={s} />}
      tools={<FindChannel find={find} />}
    />
  );
}
