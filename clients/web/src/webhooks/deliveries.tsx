// The deliveries of one webhook. A finished one can be sent again.
import { useState } from 'preact/hooks';
import { ago } from '../app/format';
import { useLoaded } from '../app/hooks';
import { toast } from '../app/toast';
import { ask, type Delivery, type DeliveryList } from '../net/api';
import { Icon } from '../parts/icon';
import { explain } from '../parts/problem';
import { t } from '../text';
import type { HookPath } from './paths';

export const REFRESH_MS = 5000;
const SIGNS = {
  pending: { name: 'out', class: 'warm' },
  delivered: { name: 'check', class: 'good' },
  failed: { name: 'warn', class: 'bad' },
} as const;

export function eventName(type: string): string {
  return t.hookEvents[type.replace('.', '_')] ?? type;
}

function result({ state, status, problem }: Delivery): string {
  const reason = status > 0 ? `HTTP ${status}` : problem && t.hookProblems[problem];
  return [t.hookStates[state], reason].filter(Boolean).join(' · ');
}

function Row({ delivery, repeat }: { delivery: Delivery; repeat: (() => void) | undefined }) {
  const { event, state, attempts } = delivery;
  return (
    <li class="wrap">
      <Icon {...SIGNS[state]} />
      <div class="grow">
        <strong>{event ? eventName(event.type) : delivery.id}</strong>{' '}
        {event && <span class="muted small">{ago(Date.parse(event.timestamp))}</span>}
        <p class="muted small">
          {result(delivery)}
          {attempts > 1 && ` · ${t.hookAttempts(attempts)}`}
        </p>
      </div>
      {state !== 'pending' && (
        <button type="button" class="btn" aria-disabled={!repeat} onClick={repeat}>
          {t.hookRepeat}
        </button>
      )}
    </li>
  );
}

interface DeliveriesProps {
  path: HookPath;
  isDisabled: boolean;
  changed(): void;
  remove(): void;
}

export function Deliveries({ path, isDisabled, changed, remove }: DeliveriesProps) {
  const load = async () => {
    const answer = await ask<DeliveryList>('GET', `${path}/deliveries`);
    return answer.ok ? answer.value : undefined;
  };
  const { value, again } = useLoaded(load, path, REFRESH_MS);
  const [isBusy, busy] = useState(false);
  const send = async (what: 'test' | 'repeat', body?: { delivery: string }) => {
    if (isBusy) return;
    busy(true);
    const answer = await ask('POST', `${path}/${what}`, body);
    busy(false);
    toast(answer.ok ? result(answer.value) : explain(answer));
    again();
    changed();
  };
  const enable = async () => {
    const answer = await ask('POST', `${path}/enable`);
    if (!answer.ok) toast(explain(answer));
    changed();
  };
  return (
    <>
      <div class="row wrap">
        <button
          type="button"
          class="btn"
          aria-busy={isBusy}
          onClick={() => void (isDisabled ? enable() : send('test'))}
        >
          {isDisabled ? t.hookEnable : t.hookTest}
        </button>
        <button type="button" class="btn danger" onClick={remove}>
          {t.remove}
        </button>
      </div>
      {value?.deliveries.length === 0 && <p class="muted">{t.hookNoDeliveries}</p>}
      {value && value.pending > 0 && <p class="warm">{t.hookWaiting(value.pending)}</p>}
      <ul class="list">
        {value?.deliveries.map((delivery) => (
          <Row
            key={delivery.id}
            delivery={delivery}
            repeat={isBusy ? undefined : () => void send('repeat', { delivery: delivery.id })}
          />
        ))}
      </ul>
    </>
  );
}
