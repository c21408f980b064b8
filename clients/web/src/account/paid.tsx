// The tips and gifts that the user has paid.
import { day, money } from '../app/format';
import { useLoaded } from '../app/hooks';
import { ask, type OwnPayment, type OwnPaymentList } from '../net/api';
import { CardsLoading } from '../parts/cards';
import { Icon } from '../parts/icon';
import { Problem } from '../parts/problem';
import { t } from '../text';

function Item({ payment: p }: { payment: OwnPayment }) {
  const purpose = p.kind === 'tip' ? [t.tip] : [t.giftFor(p.to ?? ''), t.tierOf(p.tier ?? 1)];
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
  const load = () => ask<OwnPaymentList>('GET', '/api/me/payments?partial=1');
  const { value } = useLoaded(load, 'paid');
  if (!value) return <CardsLoading n={1} />;
  if (!value.ok) return <Problem why={value} />;
  const { payments, incomplete } = value.value;
  return (
    <div class="box stack">
      <h2>{t.tipsAndGifts}</h2>
      {incomplete && <p class="muted">{t.paidIncomplete}</p>}
      {!incomplete && payments.length === 0 && <p class="muted">{t.nothingYet}</p>}
      <ul class="list">
        {payments.map((p, i) => (
          <Item key={i} payment={p} />
        ))}
      </ul>
    </div>
  );
}
