// Prices of the tiers, as fields of a form and as the text that nodes store.
import { number } from '../app/format';
import { amountOf } from '../text/forms';
import type { Price } from '../net/api';
import { tierName } from '../tiers/names';

const WITHOUT_CENTS = 'bif clp djf gnf jpy kmf krw mga pyg rwf vnd vuv xaf xof xpf'.split(' ');
const WITH_THOUSANDTHS = 'bhd jod kwd omr tnd'.split(' ');

/** As payments_digits of the node. Browsers count some currencies differently than Stripe. */
export function digitsOf(currency: string): number {
  if (WITHOUT_CENTS.includes(currency)) return 0;
  return WITH_THOUSANDTHS.includes(currency) ? 3 : 2;
}

/** Reads "eur 499 999 2499, jpy 700 1400 3500". */
export function pricesOf(text: string): Price[] {
  return text
    .split(', ')
    .filter((part) => part !== '')
    .map((part) => {
      const [currency = '', ...tiers] = part.split(' ');
      return { currency, digits: digitsOf(currency), tiers: tiers.map(Number) };
    });
}

/** amountOf would read the decimals of "1.500" as a group of thousands. */
function minorOf(text: string, digits: number): number {
  const [, whole, part] = /^\s*(\d+)[.,](\d{3})\s*$/.exec(text) ?? [];
  return digits === 3 && whole ? Number(`${whole}${part}`) : amountOf(text, digits);
}

/** The text of the <TierFields> of these currencies. */
export function pricesText(currencies: string[], values: Record<string, unknown>): string {
  const amount = (currency: string, tier: number) =>
    minorOf(String(values[`${currency}${tier}`] ?? ''), digitsOf(currency));
  return currencies.map((c) => [c, ...[1, 2, 3].map((x) => amount(c, x))].join(' ')).join(', ');
}

interface Props {
  /** Without tiers, the fields are empty. */
  price: Price;
  /** Its names of the tiers are the labels. */
  channel?: string;
  hint?: (index: number) => string;
}

export function TierFields({ price: { currency, digits, tiers }, hint, channel = '' }: Props) {
  const point = number(0.5).includes(',') ? ',' : '.';
  const shown = (minor?: number) =>
    minor ? (minor / 10 ** digits).toFixed(digits).replace('.', point) : '';
  return (
    <fieldset class="price">
      <legend>{currency.toUpperCase()}</legend>
      {[1, 2, 3].map((tier, index) => (
        <label key={tier} class="field">
          {tierName(channel, tier)}
          <input
            name={`${currency}${tier}`}
            inputMode="decimal"
            autocomplete="off"
            required
            defaultValue={shown(tiers[index])}
          />
          {hint && <span class="muted small num">{hint(index)}</span>}
        </label>
      ))}
    </fieldset>
  );
}
