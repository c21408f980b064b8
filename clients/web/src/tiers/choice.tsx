// The choice of a tier and a currency. Each tier says what it unlocks.
import { useState } from 'preact/hooks';
import { money } from '../app/format';
import { readWish } from '../app/wish';
import { ask, type ChannelOffer, type Price, type Subscription } from '../net/api';
import { SelectField } from '../parts/field';
import { Icon } from '../parts/icon';
import { awaitPayment } from '../parts/thanks';
import { t } from '../text';
import { tierName, TIERS } from './names';
import { cheapestTier } from './offer';
import '../style/paywall.css';

/** Each with whether the tier unlocks it. */
function videoBenefits(offer: ChannelOffer, tier: number): [string, boolean][] {
  const ofChannel = offer.channel_tier;
  const needs: [string, number | null | undefined][] = [
    [t.unlocks.video, offer.video_tier],
    [t.unlocks.live, offer.live_tier],
    [t.unlocks.channel, 0],
  ];
  for (const needed of TIERS) {
    const example = offer.videos?.find((video) => video.tier === needed && video.title !== '');
    if (example) needs.push([t.unlocksVideosLike(example.title), needed]);
  }
  return needs.flatMap<[string, boolean]>(([text, own]) => {
    const needed = typeof own === 'number' ? Math.max(own, ofChannel) : 0;
    return needed > 0 ? [[text, tier >= needed]] : [];
  });
}

export function Benefits({ offer, tier }: { offer: ChannelOffer; tier: number }) {
  const { text, emotes } = offer.tiers[tier - 1]!;
  const all = [...videoBenefits(offer, tier), [t.benefits(emotes), true] as const];
  return (
    <span class="benefits small">
      {text && <bdi>{text}</bdi>}
      {all.map(([benefit, isUnlocked]) => (
        <span key={benefit} class={isUnlocked ? undefined : 'muted'}>
          <Icon name={isUnlocked ? 'check' : 'x'} />
          {isUnlocked ? benefit : t.notUnlocked(benefit)}
        </span>
      ))}
    </span>
  );
}

export function PaymentUnderWay({ channel }: { channel: string }) {
  return readWish('paid') === channel ? <p class="note warn">{t.paymentUnderWay}</p> : null;
}

/** A plan stays in its currency. */
function pricesFor(offer: ChannelOffer, plan?: Subscription): Price[] {
  if (!plan?.price || !plan.change_prices) return offer.prices;
  return [{ ...plan.price, tiers: plan.change_prices }];
}

interface Wanted {
  channel: string;
  offer: ChannelOffer;
  /** The cheapest tier from this one on is preselected. */
  needed: number;
  /** The user's plan, if the choice replaces its tier with a higher one. */
  plan?: Subscription;
}

export function useTierChoice({ channel, offer, needed, plan }: Wanted) {
  const prices = pricesFor(offer, plan);
  const [currency, pay] = useState('');
  const [chosen, choose] = useState<number>();
  const price = prices.find((p) => p.currency === currency) ?? prices[0]!;
  const lowest = (plan?.plan_tier ?? 0) + 1;
  const tier = chosen ?? cheapestTier(price.tiers, Math.max(needed, lowest));
  const minor = price.tiers[tier - 1]!;
  const upgrade = async () => {
    const answer = await ask('PUT', `/api/me/subscriptions/${channel}`, { tier, minor });
    if (answer.ok) awaitPayment(channel);
    return answer;
  };
  const tiers = (
    <fieldset>
      <legend class="sr">{t.tier}</legend>
      <div class="tiers">
        {TIERS.filter((x) => x >= lowest).map((x) => (
          <label key={x} class="tier">
            <input
              type="radio"
              name="tier"
              value={x}
              checked={tier === x}
              onChange={() => choose(x)}
            />
            <span class={`chat-badge sub tier${x}`}>
              <Icon name="star" />
            </span>
            <strong>
              <bdi>{tierName(channel, x)}</bdi>
            </strong>
            <span class="big">{money(price.tiers[x - 1]!, price)}</span>
            <Benefits offer={offer} tier={x} />
          </label>
        ))}
      </div>
    </fieldset>
  );
  const options = prices.map((p) => [p.currency, p.currency.toUpperCase()] as const);
  const currencies = prices.length > 1 && (
    <SelectField label={t.currency} name="currency" options={options} change={pay} />
  );
  return { tier, price, minor, cost: money(minor, price), upgrade, tiers, currencies };
}
