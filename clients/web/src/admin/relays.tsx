// The relays with their load and hit ratio. Operators add, trust, drain and revoke them here.
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { number } from '../app/format';
import { useLoaded } from '../app/hooks';
import { ask, type NewRelay, type Relay, type RelayList } from '../net/api';
import { Dialog } from '../parts/dialog';
import { CopyField, Field } from '../parts/field';
import { Form } from '../parts/form';
import { Icon } from '../parts/icon';
import { Problem } from '../parts/problem';
import { t } from '../text';
import { useActions } from './act';
import { Bar } from './nodes';

const PATH = '/api/admin/relays';
const REFRESH_MS = 5000;
const SHOWN_MAX = 60;
/** Relays that need attention come first. */
const ORDER = ['down', 'unreachable', 'overloaded', 'draining', 'up'];
const LOOKS = { up: 'good', overloaded: 'warm', draining: 'warm', unreachable: 'bad', down: 'bad' };

function Card({ relay, children }: { relay: Relay; children: ComponentChildren }) {
  const look = LOOKS[relay.state];
  const runs = relay.state !== 'down';
  return (
    <article class="box stack" style={{ overflowWrap: 'anywhere' }}>
      <div class="row">
        <Icon name="server" class={look} />
        <h2 class="grow">
          <bdi>{relay.name}</bdi>
        </h2>
        <strong class={look}>{t.relayStates[relay.state]}</strong>
      </div>
      {runs && <p class="muted">{t.relayText(number(relay.viewers), number(relay.connections))}</p>}
      {runs && <Bar label={t.load} part={relay.load_percent / 100} />}
      {relay.hit_ratio !== null && <Bar label={t.hitRatio} part={relay.hit_ratio} />}
      <p class="muted small">
        <bdi>{[relay.public, relay.region, relay.version].filter(Boolean).join(' · ')}</bdi>
      </p>
      {relay.trusted && <p>{t.relayIsTrusted}</p>}
      <div class="row wrap">{children}</div>
    </article>
  );
}

function AddDialog({ close, done }: { close(): void; done(): void }) {
  const [added, show] = useState<NewRelay>();
  const finish = (answer: NewRelay) => {
    show(answer);
    done();
  };
  const plain = { autocapitalize: 'none', spellcheck: false } as const;
  return (
    <Dialog title={t.addRelay} close={close}>
      {added ? (
        <>
          <p role="status">{t.relayAdded}</p>
          <CopyField label={t.relayToken} value={added.token} isSecret />
          <CopyField label={t.relayCommand} value={added.command} />
        </>
      ) : (
        <Form path={PATH} button={t.addRelay} done={finish}>
          <Field label={t.name} name="name" required {...plain} />
          <Field label={t.relayUrl} hint={t.relayUrlHint} name="public" required {...plain} />
          <Field label={t.region} hint={t.regionHint} name="region" {...plain} />
          <Field
            label={t.upstreamRegion}
            hint={t.upstreamRegionHint}
            name="upstream_region"
            {...plain}
          />
        </Form>
      )}
    </Dialog>
  );
}

export function Relays() {
  const load = () => ask<RelayList>('GET', PATH);
  const { value, again } = useLoaded(load, 'relays', REFRESH_MS);
  const [isAdding, add] = useState(false);
  const [wanted, find] = useState('');
  const { button, dialog } = useActions(again);
  const all = value?.ok ? value.value.relays : [];
  const matching = all
    .filter((relay) => `${relay.name} ${relay.region}`.includes(wanted.trim().toLowerCase()))
    .sort((a, b) => ORDER.indexOf(a.state) - ORDER.indexOf(b.state));
  const running = all.filter((relay) => relay.state !== 'down').length;
  // The dialog stays when a refresh fails: it may show a token.
  return (
    <div class="stack wide-gap">
      <div class="head">
        <p class="muted">
          {!value && t.loading}
          {value?.ok && all.length === 0 && t.noRelays}
          {all.length > 0 && t.relaysRunning(number(running), number(all.length))}
        </p>
        {(all.length > SHOWN_MAX || wanted !== '') && (
          <input
            type="search"
            class="find"
            aria-label={t.findRelay}
            placeholder={t.findRelay}
            autocapitalize="none"
            value={wanted}
            onInput={(e) => find(e.currentTarget.value)}
          />
        )}
        <button type="button" class="btn main" onClick={() => add(true)}>
          <Icon name="plus" />
          {t.addRelay}
        </button>
      </div>
      {value && !value.ok && <Problem why={value} />}
      <div class="cols">
        {matching.slice(0, SHOWN_MAX).map((relay) => (
          <Card key={relay.name} relay={relay}>
            {button(relay.trusted ? 'distrust_relay' : 'trust_relay', relay.name, '', 'btn')}
            {button(relay.drained ? 'undrain_relay' : 'drain_relay', relay.name, '', 'btn')}
            {button('revoke_relay', relay.name, '', 'btn')}
          </Card>
        ))}
      </div>
      {matching.length > SHOWN_MAX && <p class="muted">{t.moreRelays}</p>}
      {dialog}
      {isAdding && <AddDialog close={() => add(false)} done={again} />}
    </div>
  );
}
