// Buys a subscription, a higher tier, a month for somebody else, or a tip.
import { useState } from 'preact/hooks';
import { day, money } from '../app/format';
import { useLoaded } from '../app/hooks';
import { placeOf } from '../app/router';
import { pastOf } from '../audience/past';
import type { ChannelOffer, Subscription } from '../net/api';
import { channelLabel } from '../parts/channel_identity';
import { Dialog } from '../parts/dialog';
import { Field, SelectField, SwitchField } from '../parts/field';
import { CustomForm, type Values } from '../parts/form';
import { Icon } from '../parts/icon';
import { Problem } from '../parts/problem';
import { t } from '../text';
import { amountOf } from '../text/forms';
import { useCheckout, type What } from './checkout';
import { Benefits, PaymentUnderWay, useTierChoice } from './choice';
import { TIERS, withTierName } from './names';
import { loadOffer, subjectTier } from './offer';
import { hasPlan, isRunning, useOwn } from './own';

const ROOM = [1, 5, 10, 25];
const TIP_MAX = 130; // letters of any script fit into the ledger's field
const AMOUNT_MAX = 4e9;

interface OrderProps {
  channel: string;
  offer: ChannelOffer;
  needed: number;
  /** Says who gets the money. */
  share: string;
}

function Tip(props: OrderProps) {
  const { price, currencies } = useTierChoice(props);
  const checkout = useCheckout(props.channel);
  const [typed, type] = useState<string>();
  const amount = typed ?? (price.digits === 0 ? '500' : '5');
  const minor = Math.min(amountOf(amount, price.digits) || 0, AMOUNT_MAX);
  const send = ({ text, anonymous }: Values) =>
    checkout('tip', { minor, currency: price.currency, text, anonymous: anonymous === 'on' });
  return (
    <CustomForm button={t.payOnce(money(minor, price))} send={send} isDisposable>
      <label class="field">
        {t.amount}
        <input
          name="minor"
          inputMode="decimal"
          autocomplete="off"
          value={amount}
          onInput={(e) => type(e.currentTarget.value)}
        />
      </label>
      <Field label={t.tipText} name="text" maxLength={TIP_MAX} autocomplete="off" dir="auto" />
      {currencies}
      <SwitchField label={t.anonymous} name="anonymous" />
      <p class="muted small">{props.share}</p>
    </CustomForm>
  );
}

/** For one person, or some of those who chat here. */
function Gift(props: OrderProps) {
  const { tier, price, minor, tiers, currencies } = useTierChoice(props);
  const checkout = useCheckout(props.channel);
  const [count, give] = useState(1);
  const send = ({ to, anonymous }: Values) =>
    checkout('gift', { tier, currency: price.currency, to, count, anonymous: anonymous === 'on' });
  const options = [...ROOM, 0].map((n) => [String(n), n > 0 ? t.forRoom(n) : t.onePerson] as const);
  return (
    <CustomForm button={t.payOnce(money(minor * (count || 1), price))} send={send} isDisposable>
      {tiers}
      {currencies}
      <SelectField
        label={t.forWhom}
        name="count"
        options={options}
        change={(n) => give(Number(n))}
      />
      {count === 0 && (
        <Field
          label={t.toWhom}
          name="to"
          required
          autocapitalize="none"
          spellcheck={false}
          autocomplete="off"
        />
      )}
      <SwitchField label={t.anonymous} name="anonymous" />
      <p class="muted small">
        {t.giftText} {props.share}
      </p>
    </CustomForm>
  );
}

function Subscribe(props: OrderProps & { plan?: Subscription }) {
  const { plan, share } = props;
  const { tier, price, cost, upgrade, tiers, currencies } = useTierChoice(props);
  const checkout = useCheckout(props.channel);
  const send = plan ? upgrade : () => checkout('me', { tier, currency: price.currency });
  return (
    <CustomForm<unknown>
      button={plan ? t.upgradeFor(cost) : t.payMonthly(cost)}
      send={send}
      isDisposable
    >
      {tiers}
      {currencies}
      <p class="muted small">
        {plan ? t.upgradeText : t.monthlyText} {share}
      </p>
    </CustomForm>
  );
}

function Standing({ offer, own }: { offer: ChannelOffer; own: Subscription }) {
  return (
    <div class="note">
      <Icon name="star" />
      <div class="grow stack tight">
        <strong>{withTierName(t.youSubscribe(own.tier), own.channel, own.tier)}</strong>
        <Benefits offer={offer} tier={own.tier} />
        <p class="muted small">
          {own.renews ? t.renewsAt(day(own.paid_until_ms)) : t.endsAt(day(own.expires_ms))}
        </p>
        {own.plan && <a href="/-/account/subscriptions">{t.manageSubscription}</a>}
      </div>
    </div>
  );
}

function ForMe({ own, ...props }: OrderProps & { own: Subscription | null }) {
  // After an upgrade, another click must not buy the next tier.
  const [tierAtFirst] = useState(own?.plan_tier);
  if (!own || !isRunning(own)) return <Subscribe {...props} />;
  const canUpgrade = own.plan_tier === tierAtFirst && own.plan_tier < TIERS.length;
  return (
    <>
      <Standing offer={props.offer} own={own} />
      {hasPlan(own) ? canUpgrade && <Subscribe {...props} plan={own} /> : <Subscribe {...props} />}
    </>
  );
}

/** The tier for what the page plays. If that is free, the lowest one for its locked videos. */
function tierOfPage(offer: ChannelOffer): number {
  const needed = Math.max(offer.channel_tier, subjectTier(offer) ?? 0);
  if (needed > 0) return needed;
  return TIERS.find((tier) => offer.videos?.some((video) => video.tier === tier)) ?? 1;
}

interface Props {
  channel: string;
  title?: string;
  first: What;
  isForChat?: boolean;
  close: () => void;
}

export function Purchase({ channel, title: given, first, isForChat, close }: Props) {
  const [what, choose] = useState(first);
  const answer = useLoaded(() => loadOffer(channel, pastOf(placeOf(location.href))), channel).value;
  const { own, failed } = useOwn(channel);
  if (!answer) return null;
  const title = given ?? channelLabel(channel, answer.ok ? answer.value : undefined);
  const heading = what === 'tip' ? t.tipFor(title) : t.subscribeTo(title);
  if (!answer.ok)
    return (
      <Dialog title={heading} close={close}>
        <Problem why={answer} />
      </Dialog>
    );
  const offer = answer.value;
  const needed = isForChat && what === 'me' ? 1 : tierOfPage(offer);
  const order = { channel, offer, needed, share: t.shareText(offer.share, title) };
  const titles: Record<What, string> = { me: t.forMe, gift: t.asGift, tip: t.tip };
  return (
    <Dialog title={heading} close={close}>
      <div class="row wrap" role="group" aria-label={t.what}>
        {(['me', 'gift', 'tip'] as const).map((x) => (
          <button
            key={x}
            type="button"
            class="chip"
            aria-pressed={x === what}
            onClick={() => choose(x)}
          >
            {titles[x]}
          </button>
        ))}
      </div>
      {what === 'me' && isForChat && <p>{t.anyTierChats}</p>}
      {what === 'me' && own === undefined && (
        <p role="status">{failed ? t.noAnswerTrying : t.loading}</p>
      )}
      {what === 'me' && <PaymentUnderWay channel={channel} />}
      {what === 'me' && own !== undefined && <ForMe {...order} own={own} />}
      {what === 'gift' && <Gift {...order} />}
      {what === 'tip' && <Tip {...order} />}
    </Dialog>
  );
}
