// What the user pays for, and gets from others.
import { day, money } from '../app/format';
import { useLoaded } from '../app/hooks';
import { toast } from '../app/toast';
import { ask, type Subscription } from '../net/api';
import { siteTime } from '../net/clock';
import { CardsLoading } from '../parts/cards_loading';
import { Pebble } from '../parts/pebble';
import { explain } from '../parts/problem';
import { SlicedRows } from '../parts/sliced_rows';
import { t } from '../text';
import { loadedTierName } from '../tiers/offer';
import { subscriptions } from '../tiers/own';

/** Another tier has the channel's present price. */
function offer(s: Subscription, tier: number): string {
  const minor = s.change_prices?.[tier - 1];
  return tier !== s.tier && minor && s.price
    ? `${loadedTierName(s.channel, tier)}: ${money(minor, s.price)}`
    : loadedTierName(s.channel, tier);
}

function status(s: Subscription): string {
  if (s.paused) return t.subscriptionPaused;
  if (s.expires_ms <= siteTime()) return t.unpaidRenews;
  return s.renews ? t.renewsAt(day(s.paid_until_ms)) : t.endsAt(day(s.expires_ms));
}

export function Subscriptions({ user }: { user: string }) {
  const { value, again } = useLoaded(() => subscriptions(), 'subscriptions');
  const renew = async (s: Subscription) => {
    const answer = await ask('PUT', `/api/me/subscriptions/${s.channel}`, { renews: !s.renews });
    toast(answer.ok ? t.saved : explain(answer));
    again();
  };
  const change = async (s: Subscription, tier: number) => {
    const answer = await ask('PUT', `/api/me/subscriptions/${s.channel}`, {
      tier,
      minor: s.change_prices?.[tier - 1],
    });
    toast(answer.ok ? t.saved : explain(answer));
    again();
  };
  const manage = async (s: Subscription) => {
    const answer = await ask('POST', `/api/me/subscriptions/${s.channel}/payment`);
    if (answer.ok) location.assign(answer.value.location);
    else toast(explain(answer));
  };
  if (!value) return <CardsLoading n={1} />;
  return (
    <div class="box">
      <h2>{t.youSupport}</h2>
      {value.incomplete && <p class="muted">{t.supportIncomplete}</p>}
      {!value.incomplete && value.subscriptions.length === 0 && (
        <p class="muted">{t.supportNobody}</p>
      )}
      <SlicedRows name="subscriptions" items={value.subscriptions}>
        {(s) => (
          <li key={s.channel} class="wrap">
            <Pebble user={s.channel} text={s.channel} size="s" />
            <div class="grow">
              <strong>
                <a href={`/${s.channel}`}>{s.channel}</a>
              </strong>
              <p class="muted small">
                {loadedTierName(s.channel, s.tier)}, {t.monthsLong(s.months_total)}
                {s.by !== user && ` · ${s.by === '' ? t.giftBySomebody : t.giftFrom(s.by)}`} ·{' '}
                {status(s)}
              </p>
              {s.renews && s.price && (
                <p class="small">{t.perMonth(money(s.price.minor, s.price))}</p>
              )}
            </div>
            {s.renews && (
              <select
                class="round"
                aria-label={t.tierFor(s.channel)}
                value={s.tier}
                onChange={(e) => void change(s, Number(e.currentTarget.value))}
              >
                {[1, 2, 3].map((x) => (
                  <option key={x} value={x}>
                    {offer(s, x)}
                  </option>
                ))}
              </select>
            )}
            {s.plan && s.card && (
              <button type="button" class="btn" onClick={() => void manage(s)}>
                {t.card}
              </button>
            )}
            {s.plan && !s.paused && (
              <button
                type="button"
                class={s.renews ? 'btn danger' : 'btn'}
                onClick={() => void renew(s)}
              >
                {s.renews ? t.stopPaying : t.keepPaying}
              </button>
            )}
          </li>
        )}
      </SlicedRows>
    </div>
  );
}
