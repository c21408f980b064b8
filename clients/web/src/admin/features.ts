// Which optional features the site uses.
import { ask, site, type Balances, type RelayList } from '../net/api';

export interface Features {
  /** A payment provider is configured. */
  selling: boolean;
  /** Something is sold, or was sold or granted before. */
  money: boolean;
  relays: boolean;
  mail: boolean;
}

async function hasLedgerEntries(): Promise<boolean> {
  const granted = await ask<{ subs: unknown[] }>('GET', '/api/admin/subs?limit=1');
  if (!granted.ok || granted.value.subs.length > 0) return true;
  const balances = await ask<Balances>('GET', '/api/admin/ledger/balances');
  if (!balances.ok) return true;
  const { balances_minor: usual, other_currencies: others } = balances.value;
  return Object.keys({ ...usual, ...others }).length > 0;
}

/** A feature whose request fails counts as used, so that an outage hides no page. */
export async function loadFeatures(): Promise<Features> {
  const [known, relays] = await Promise.all([site(), ask<RelayList>('GET', '/api/admin/relays')]);
  const selling = Boolean(known.payments);
  return {
    selling,
    money: selling || (await hasLedgerEntries()),
    relays: !relays.ok || relays.value.relays.length > 0,
    mail: known.mail === true,
  };
}
