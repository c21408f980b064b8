// The site's prices, by currency.
import { useState } from 'preact/hooks';
import { toast } from '../app/toast';
import { ask, type Price } from '../net/api';
import { Form } from '../parts/form';
import { Icon } from '../parts/icon';
import { digitsOf, pricesOf, pricesText, TierFields } from '../parts/prices';
import { explain, Problem } from '../parts/problem';
import { t } from '../text';
import { SETTINGS_PATH, useSiteSettings } from './policy_form';

function CurrencyChoice({ taken, add }: { taken: string[]; add(currency: string): void }) {
  const all = Intl.supportedValuesOf('currency').map((c) => c.toLowerCase());
  const offered = all.filter((c) => !taken.includes(c));
  return (
    <select aria-label={t.addCurrency} value="" onChange={(e) => add(e.currentTarget.value)}>
      <option value="">{t.addCurrency}</option>
      {offered.map((c) => (
        <option key={c} value={c}>
          {c.toUpperCase()}
        </option>
      ))}
    </select>
  );
}

function PriceForm({ stored, saved }: { stored: Price[]; saved(): void }) {
  const [prices, set] = useState(stored);
  const currencies = prices.map((p) => p.currency);
  const add = (currency: string) =>
    set([...prices, { currency, digits: digitsOf(currency), tiers: [] }]);
  return (
    <Form
      method="PUT"
      path={SETTINGS_PATH}
      prepare={(values) => ({ prices: pricesText(currencies, values) })}
      malformed={t.pricesUnpayable}
      done={saved}
    >
      {prices.map((price) => (
        <div key={price.currency} class="row price-row">
          <TierFields price={price} />
          {prices.length > 1 && (
            <button
              type="button"
              class="ib"
              aria-label={`${t.remove}: ${price.currency.toUpperCase()}`}
              onClick={() => set(prices.filter((p) => p !== price))}
            >
              <Icon name="bin" />
            </button>
          )}
        </div>
      ))}
      <CurrencyChoice taken={currencies} add={add} />
    </Form>
  );
}

export function SitePrices() {
  const { value, again } = useSiteSettings();
  if (!value) return null;
  if (!value.ok) return <Problem why={value} />;
  const stored = value.value.settings.prices ?? '';
  const applied = stored || (value.value.fields.find((f) => f.name === 'prices')?.default ?? '');
  const reset = async () => {
    const answer = await ask('PUT', SETTINGS_PATH, { prices: '' });
    toast(answer.ok ? t.saved : explain(answer));
    again();
  };
  return (
    <section class="box stack" aria-label={t.monthlyPrices}>
      <h2>{t.monthlyPrices}</h2>
      <p class="muted">
        {stored ? t.pricesFromPage : t.pricesFromFile} {t.pricesKept}
      </p>
      <PriceForm key={applied} stored={pricesOf(applied)} saved={again} />
      {stored && (
        <button type="button" class="btn" onClick={() => void reset()}>
          {t.useFilePrices}
        </button>
      )}
    </section>
  );
}
