// Buys a subscription, or a month for somebody else. The money is paid on the provider's page.
import { useEffect, useRef, useState } from 'preact/hooks';
import { subscriptions } from '../account/subscriptions';
import { day, money } from '../app/format';
import { useLoaded } from '../app/hooks';
import { go, placeOf } from '../app/router';
import { logInPath, me } from '../app/session';
import { toast } from '../app/toast';
import { useRoom } from '../chat/hooks';
import { ask, type Payments, type Subscription } from '../net/api';
import { siteTime } from '../net/clock';
import { t } from '../text';
import { amountOf } from '../text/forms';
import { Dialog } from './dialog';
import { Field } from './field';
import { Form, type Values } from './form';
import { Icon } from './icon';
import { explain } from './problem';

const KEY_BYTES = 16;

/** Not crypto.randomUUID: browsers have it on https pages only. */
function randomKey(): string {
  return [...crypto.getRandomValues(new Uint8Array(KEY_BYTES))].map((b) => b.toString(16).padStart(2, '0')).join('');
}

type What = 'me' | 'gift' | 'tip';

const ROOM = [1, 5, 10, 25];
const TIP_MAX = 130; // letters of any script fit into the ledger's field
const AMOUNT_MAX = 4e9;
const AWAITED_MS = 60_000;
const AWAITED_STEP_MS = 3000;

interface FormProps { what: What; channel: string; title: string; payments: Payments }

/** What a tier gives in this channel. */
function useBenefits(channel: string): (tier: number) => string {
  const emotes = useRoom(channel)?.emotes.value ?? [];
  return (tier) => t.benefits(emotes.filter((e) => e.tier > 0 && e.tier <= tier).length);
}

function Tiers({ channel, tier, choose, cost }: { channel: string; tier: number; choose(tier: number): void; cost(tier: number): string }) {
  const benefits = useBenefits(channel);
  return (
    <fieldset>
      <legend class="sr">{t.tier}</legend>
      <div class="tiers">
        {[1, 2, 3].map((x) => (
          <label key={x} class="tier">
            <input type="radio" name="tier" value={x} checked={tier === x} onChange={() => choose(x)} />
            <span class={`chat-badge sub tier${x}`}><Icon name="star" /></span><strong>{t.tierOf(x)}</strong><span class="big">{cost(x)}</span>
            <span class="muted small">{benefits(x)}</span>
          </label>
        ))}
      </div>
    </fieldset>
  );
}

/** One person, or some of those who chat here. */
function Receiver({ count, choose }: { count: number; choose(count: number): void }) {
  return (
    <>
      <label class="field">{t.forWhom}
        <select value={count} onChange={(e) => choose(Number(e.currentTarget.value))}>
          {ROOM.map((x) => <option key={x} value={x}>{t.forRoom(x)}</option>)}
          <option value={0}>{t.onePerson}</option>
        </select>
      </label>
      {count === 0 && <Field label={t.toWhom} name="to" required autocapitalize="none" spellcheck={false} autocomplete="off" />}
    </>
  );
}

/** The recording or clip that the buyer looks at. undefined: the channel's page. */
function pageToReturnTo(channel: string): string | undefined {
  const { screen, name, id } = placeOf(location.href);
  if (name !== channel) return undefined;
  return { broadcast: `vod/${id}`, clip: `clip/${id}` }[screen];
}

function Order({ what, channel, title, payments }: FormProps) {
  const last = useRef({ content: '', key: '' }); // the same purchase again buys once
  const [tier, choose] = useState(1);
  const [count, give] = useState(1);
  const [typed, offer] = useState<string>();
  const [currency, pay] = useState(payments.prices[0]!.currency);
  const price = payments.prices.find((p) => p.currency === currency)!;
  const cost = (x: number, n = 1) => money(price.tiers[x - 1]! * n, price);
  const tip = typed ?? (price.digits === 0 ? '500' : '5');
  const minor = Math.min(amountOf(tip, price.digits) || 0, AMOUNT_MAX);
  const isGift = what === 'gift';
  const button = { me: t.payMonthly(cost(tier)), gift: t.payOnce(cost(tier, count || 1)), tip: t.payOnce(money(minor, price)) }[what];
  const more = { me: { tier }, gift: count > 0 ? { tier, count } : { tier }, tip: { minor } }[what];
  const prepare = ({ to, text, anonymous }: Values) => {
    const values = { ...(to ? { to } : {}), ...(text ? { text } : {}), anonymous: anonymous === 'on', currency, page: pageToReturnTo(channel), ...more };
    const content = JSON.stringify(values);
    if (last.current.content !== content) last.current = { content, key: randomKey() };
    return { ...values, key: last.current.key };
  };
  return (
    <Form path={`/api/channels/${channel}/${what === 'tip' ? 'tip' : 'subscribe'}`} button={button} prepare={prepare}
      done={(a) => location.assign(a.location)}>
      {what !== 'tip' && <Tiers channel={channel} tier={tier} choose={choose} cost={cost} />}
      {what === 'tip' && (
        <>
          <label class="field">{t.amount}<input inputMode="decimal" autocomplete="off" value={tip} onInput={(e) => offer(e.currentTarget.value)} /></label>
          <Field label={t.tipText} name="text" maxLength={TIP_MAX} autocomplete="off" dir="auto" />
        </>
      )}
      {payments.prices.length > 1 && (
        <label class="field">{t.currency}
          <select value={currency} onChange={(e) => pay(e.currentTarget.value)}>{payments.prices.map((p) => <option key={p.currency} value={p.currency}>{p.currency.toUpperCase()}</option>)}</select>
        </label>
      )}
      {isGift && <Receiver count={count} choose={give} />}
      {what !== 'me' && <label class="switch"><input type="checkbox" role="switch" name="anonymous" /><span>{t.anonymous}</span></label>}
      <p class="muted small">{{ me: t.monthlyText, gift: t.giftText, tip: '' }[what]} {t.shareText(payments.share, title)}</p>
    </Form>
  );
}

/** What the user has. A running plan is changed in the account. */
function Standing({ channel, own }: { channel: string; own: Subscription }) {
  const benefits = useBenefits(channel);
  return (
    <div class="note">
      <Icon name="star" />
      <div class="grow stack tight">
        <strong>{t.youSubscribe(own.tier)}</strong>
        <p>{benefits(own.tier)}</p>
        <p class="muted small">{own.renews ? t.renewsAt(day(own.paid_until_ms)) : t.endsAt(day(own.expires_ms))}</p>
        {own.plan && <a href="/-/account/subscriptions">{t.manageSubscription}</a>}
      </div>
    </div>
  );
}

function Purchase({ close, what: first, own, ...props }: FormProps & { own?: Subscription; close(): void }) {
  const [what, choose] = useState(first);
  const titles: Record<What, string> = { me: t.forMe, gift: t.asGift, tip: t.tip };
  return (
    <Dialog title={what === 'tip' ? t.tipFor(props.title) : t.subscribeTo(props.title)} close={close}>
      <div class="row wrap" role="group" aria-label={t.what}>
        {(['me', 'gift', 'tip'] as const).map((x) => <button key={x} type="button" class="chip" aria-pressed={x === what} onClick={() => choose(x)}>{titles[x]}</button>)}
      </div>
      {what === 'me' && own && <Standing channel={props.channel} own={own} />}
      {!(what === 'me' && own?.plan && !own.paused) && <Order key={what} what={what} {...props} />}
    </Dialog>
  );
}

/** The node says it in the page, so that the buttons are there at once and nothing moves. */
const isSelling = document.querySelector('meta[name="weir-payments"]') !== null;

/** The provider's webhook may arrive after the buyer has returned with `?thanks`. */
function useOwn(channel: string, isOpen: boolean): Subscription | undefined {
  const [isAwaited, setAwaited] = useState(new URLSearchParams(location.search).has('thanks'));
  useEffect(() => {
    const timer = setTimeout(() => setAwaited(false), AWAITED_MS);
    return () => clearTimeout(timer);
  }, []);
  const user = isSelling ? me.value?.user : undefined;
  const load = async () => (user === undefined ? [] : (await subscriptions(channel)).subscriptions.filter((s) => s.renews || s.expires_ms > siteTime()));
  const all = useLoaded(load, `${user} ${channel} ${isOpen} ${isAwaited}`, isAwaited ? AWAITED_STEP_MS : 0, undefined, true).value;
  return all?.find((s) => s.channel === channel && s.expires_ms > siteTime());
}

/** The channel's prices at the moment when the dialog opens. */
function usePrices(channel: string, isOpen: boolean, close: () => void): Payments | undefined {
  const load = async () => {
    if (!isOpen) return undefined;
    const answer = await ask<Payments>('GET', `/api/channels/${channel}/prices`);
    if (answer.ok) return answer.value;
    toast(explain(answer));
    close();
    return undefined;
  };
  return useLoaded(load, `${channel} ${isOpen}`).value;
}

export function SupportButtons({ channel, title, onlySubscribes = false }: { channel: string; title: string; onlySubscribes?: boolean }) {
  const [opened, open] = useState<What>();
  const payments = usePrices(channel, opened !== undefined, () => open(undefined));
  const own = useOwn(channel, opened !== undefined);
  if (!isSelling) return null;
  const start = (what: What) => {
    if (me.value === null) go(logInPath());
    else open(what);
  };
  return (
    <>
      <button type="button" class={own ? 'btn support subscribed' : 'btn support'} onClick={() => start('me')}><Icon name="star" />{own ? t.subscribed : t.subscribe}</button>
      {!onlySubscribes && <button type="button" class="btn support" onClick={() => start('tip')}><Icon name="gift" />{t.tip}</button>}
      {opened && payments && <Purchase what={opened} own={own} channel={channel} title={title} payments={payments} close={() => open(undefined)} />}
    </>
  );
}
