// What the channel charges, and where its owner wants to be paid.
import { useId } from 'preact/hooks';
import { Proof } from '../account/proof';
import { money } from '../app/format';
import { useLoaded } from '../app/hooks';
import { toast } from '../app/toast';
import { ask, type Me, type Offer, type Payee, type Price } from '../net/api';
import { Form } from '../parts/form';
import { pricesText, TierFields } from '../parts/prices';
import { explain, Problem } from '../parts/problem';
import { t } from '../text';
import { TierEditor } from '../tiers/editor';
import { tierName, TIERS } from '../tiers/names';
import { isSelling } from '../tiers/offer';

const DETAILS_MAX = 500;

function FixedPrices({ channel, prices }: { channel: string; prices: Price[] }) {
  return (
    <>
      <p>{t.pricesFixed}</p>
      <ul class="list">
        {TIERS.map((tier) => (
          <li key={tier} class="wrap">
            <span class="grow">
              <bdi>{tierName(channel, tier)}</bdi>
            </span>
            {prices.map((p) => (
              <bdi key={p.currency} class="num">
                {money(p.tiers[tier - 1]!, p)}
              </bdi>
            ))}
          </li>
        ))}
      </ul>
    </>
  );
}

function PriceForm({ channel, offer, saved }: { channel: string; offer: Offer; saved(): void }) {
  const currencies = offer.prices.map((p) => p.currency);
  const bound = (list: Price[], at: number, tier: number) =>
    money(list[at]!.tiers[tier]!, list[at]!);
  return (
    <Form
      method="PUT"
      path={`/api/channels/${channel}/settings`}
      prepare={(values) => ({ prices: pricesText(currencies, values) })}
      malformed={t.pricesOutside}
      done={saved}
    >
      {offer.prices.map((price, at) => (
        <TierFields
          key={`${price.currency} ${price.tiers.join()}`}
          price={price}
          channel={channel}
          hint={(x) => t.priceRange(bound(offer.lowest, at, x), bound(offer.highest, at, x))}
        />
      ))}
    </Form>
  );
}

function Prices({ channel }: { channel: string }) {
  const load = () => ask<Offer>('GET', `/api/channels/${channel}/prices`);
  const { value, again } = useLoaded(load, channel);
  if (!value) return null;
  if (!value.ok)
    return value.status === 404 ? <p class="note">{t.noProvider}</p> : <Problem why={value} />;
  const offer = value.value;
  const path = `/api/channels/${channel}/settings` as const;
  const reset = async () => {
    const answer = await ask('PUT', path, { prices: '' });
    toast(answer.ok ? t.saved : explain(answer));
    again();
  };
  const isFixed = JSON.stringify(offer.lowest) === JSON.stringify(offer.highest);
  return (
    <section class="box stack" aria-label={t.monthlyPrices}>
      <h2>{t.monthlyPrices}</h2>
      <p class="muted">
        {t.yourShare(offer.share)} {t.pricesKept}
      </p>
      {isFixed && <FixedPrices channel={channel} prices={offer.prices} />}
      {!isFixed && <PriceForm channel={channel} offer={offer} saved={again} />}
      {offer.own && (
        <button type="button" class="btn" onClick={() => void reset()}>
          {t.useSitePrices}
        </button>
      )}
    </section>
  );
}

export function Money({ channel }: { channel: string }) {
  return (
    <>
      {isSelling && <TierEditor channel={channel} />}
      <Prices channel={channel} />
    </>
  );
}

export function PayoutDetails({ user }: { user: Me }) {
  const id = useId();
  const { value } = useLoaded(() => ask<Payee>('GET', '/api/me/payout'), 'payout');
  if (!value) return null;
  if (!value.ok) return <Problem why={value} />;
  return (
    <section class="box stack" aria-label={t.payouts}>
      <h2>{t.payouts}</h2>
      <Form method="PUT" path="/api/me/payout" fixed={{ details: '' }}>
        <div class="field">
          <label for={id}>{t.payoutDetails}</label>
          <textarea
            id={id}
            name="details"
            rows={4}
            dir="auto"
            maxLength={DETAILS_MAX}
            defaultValue={value.value.details}
            aria-describedby={`${id}-hint`}
          />
          <span class="muted small" id={`${id}-hint`}>
            {t.payoutDetailsHint}
          </span>
        </div>
        <Proof user={user} />
      </Form>
    </section>
  );
}
