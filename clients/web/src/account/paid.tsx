// The tips and gifts that the user has paid.
import { day, money } from '../app/format';
import type { OwnPayment } from '../net/api';
import { Icon } from '../parts/icon';
import { Rows } from '../parts/list';
import { useList } from '../parts/use_list';
import { t } from '../text';
import { loadedTierName } from '../tiers/offer';

function Item({ payment: p }: { payment: OwnPayment }) {
  const purpose =
    p.kind === 'tip' ? [t.tip] : [t.giftFor(p.to ?? ''), loadedTierName(p.channel, p.tier ?? 1)];
  const facts = [...purpose, day(p.time_ms), ...(p.refunded ? [t.lines.refunds] : [])];
  return (
    <li>
      <Icon name={p.kind === 'tip' ? 'gem' : 'gift'} />
      <div class="grow">
        <strong>
          <a href={`/${p.channel}`}>{p.channel}</a>
        </strong>
        <p class="muted small">{facts.join(' · ')}</p>
        {p.text && <p dir="auto">{p.text}</p>}
      </div>
      <span class="num">{money(p.minor, p)}</span>
    </li>
  );
}

export function Paid() {
  const list = useList<OwnPayment>('/api/me/payments?partial=1', 'payments');
  return (
    <div class="box stack">
      <h2>{t.tipsAndGifts}</h2>

      <Rows list={list} empty={t.nothingYet}>
        {(p, i) => <Item key={i} payment={p} />}
      </Rows>
    </div>
  );
}
