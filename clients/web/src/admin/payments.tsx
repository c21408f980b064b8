// The newest payments of all channels, and their refunds.
import { useState } from 'preact/hooks';
import { day, money } from '../app/format';
import { useLoaded } from '../app/hooks';
import { toast } from '../app/toast';
import { ask, type ListedPurchase, type PurchaseList } from '../net/api';
import { Dialog } from '../parts/dialog';
import { Field } from '../parts/field';
import { Form } from '../parts/form';
import { Problem } from '../parts/problem';
import { t } from '../text';
import { FindChannel } from './find_channel';

const LISTED_MAX = 100; // as at the node

function purposeOf(p: ListedPurchase): string[] {
  if (p.kind === 'tip') return [t.tip];
  if (p.kind === 'subscription') return [t.subscriptionKind, t.tierOf(p.tier)];
  return [p.to ? t.giftFor(p.to) : t.giftsToRoom(p.count), t.tierOf(p.tier)];
}

function Summary({ payment: p }: { payment: ListedPurchase }) {
  const facts = [money(p.minor, p), ...purposeOf(p), day(p.time_ms)];
  if (p.anonymous) facts.push(t.nobodyNamed);
  if (p.provider === 'manual') facts.push(t.wasGranted);
  if (p.refunded_minor > 0) facts.push(t.wasRefunded(money(p.refunded_minor, p)));
  return (
    <div class="grow">
      <strong>
        <bdi>{p.user}</bdi>
      </strong>{' '}
      <span class="muted">{t.inChannel(p.channel)}</span>
      <p class="muted small">{facts.join(' · ')}</p>
    </div>
  );
}

interface RefundProps {
  payment: ListedPurchase;
  close(): void;
  changed(): void;
}

function RefundDialog({ payment: p, close, changed }: RefundProps) {
  const rest = money(p.minor - p.refunded_minor, p);
  const finish = () => {
    toast(t.wasRefunded(rest));
    close();
    changed();
  };
  return (
    <Dialog title={t.staffActions.refund_payment ?? ''} close={close}>
      <Summary payment={p} />
      <p>{p.provider === 'stripe' ? t.refundAtStripe : t.refundInBooks}</p>
      {p.kind !== 'tip' && <p>{t.refundEndsTime}</p>}
      {p.kind === 'subscription' && p.provider !== 'manual' && <p>{t.refundKeepsRenewal}</p>}
      <p>{t.staffFinal}</p>
      <Form
        path={`/api/admin/channels/${p.channel}/refunds`}
        fixed={{ of: p.key }}
        button={t.refundAmount(rest)}
        done={finish}
        failed={changed}
      >
        <Field label={t.staffReason} hint={t.staffReasonHint} name="reason" dir="auto" required />
      </Form>
    </Dialog>
  );
}

export function AllPayments() {
  const [user, findUser] = useState('');
  const [channel, findChannel] = useState('');
  const [chosen, choose] = useState<ListedPurchase>();
  const path = `/api/admin/payments?${new URLSearchParams({ user, channel, partial: '1' })}`;
  const load = () => ask<PurchaseList>('GET', path);
  const { value, again } = useLoaded(load, path, 0, undefined, true);
  const found = value?.ok ? value.value : undefined;
  return (
    <section class="box stack" aria-label={t.allPayments}>
      <h2>{t.allPayments}</h2>
      <div class="row wrap">
        <input
          type="search"
          class="find"
          aria-label={t.findPayer}
          placeholder={t.findPayer}
          autocapitalize="none"
          onInput={(e) => findUser(e.currentTarget.value.trim().toLowerCase())}
        />
        <FindChannel find={findChannel} />
      </div>
      {!value && <p class="muted">{t.loading}</p>}
      {value && !value.ok && <Problem why={value} />}
      {found?.incomplete && <p class="muted">{t.paidIncomplete}</p>}
      {found?.payments.length === 0 && <p class="muted">{t.noPayments}</p>}
      <ul class="list">
        {found?.payments.map((p) => (
          <li key={`${p.channel}/${p.key}`} class="wrap">
            <Summary payment={p} />
            {p.refunded_minor < p.minor && (
              <button type="button" class="btn" onClick={() => choose(p)}>
                {t.refund}
              </button>
            )}
          </li>
        ))}
      </ul>
      {found?.payments.length === LISTED_MAX && <p class="muted">{t.newestPayments(LISTED_MAX)}</p>}
      {chosen && <RefundDialog payment={chosen} close={() => choose(undefined)} changed={again} />}
    </section>
  );
}
