// Takes the place of video for subscribers, and sells the tier that admits.
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { clock, hue } from '../app/format';
import { useLoaded } from '../app/hooks';
import type { Place } from '../app/router';
import { me } from '../app/session';
import { pastOf } from '../audience/past';
import { obtainTicket } from '../net/access';
import type { ChannelOffer, Subscription } from '../net/api';
import { forgetRefusals, type Refusal, type Subject } from '../net/tickets';
import { BroadcastCard, Picture } from '../parts/cards';
import { channelLabel } from '../parts/channel_identity';
import { CustomForm } from '../parts/form';
import { Icon } from '../parts/icon';
import { Problem, type Why } from '../parts/problem';
import { awaitedChannel } from '../parts/thanks';
import { t } from '../text';
import { useCheckout } from './checkout';
import { PaymentUnderWay, useTierChoice } from './choice';
import { needsTierText } from './names';
import { signUpToBuy, useResumed } from './newcomer';
import { subjectTier } from './offer';
import { hasPlan, isRunning, useOwn } from './own';
import '../style/paywall.css';

const CONFIRMATION_MS = 1500;

interface Sale {
  channel: string;
  offer: ChannelOffer;
  needed: number;
  /** What was refused. */
  subject: Subject;
}

/** True: the user may watch now, and the paywall goes away. */
async function enter({ channel, subject }: Sale): Promise<boolean> {
  const isAdmitted = await obtainTicket(channel, subject);
  if (isAdmitted) forgetRefusals();
  return isAdmitted;
}

function Confirming(sale: Sale) {
  const everyMs = awaitedChannel.value === sale.channel ? CONFIRMATION_MS : 0;
  useLoaded(() => enter(sale), `${sale.channel} ${everyMs}`, everyMs);
  return (
    <p class="note" role="status">
      <Icon name="clock" />
      <span>{t.confirmingPayment}</span>
    </p>
  );
}

function termsFor(own: Subscription | null): string {
  if (!own || !isRunning(own)) return t.monthlyText;
  return hasPlan(own) ? t.upgradeText : `${t.monthlyText} ${t.presentTimeKept}`;
}

function Buy({ own, ...sale }: Sale & { own: Subscription | null }) {
  const { channel, offer, needed } = sale;
  const plan = own && hasPlan(own) ? own : undefined;
  const { tier, price, minor, cost, upgrade, tiers, currencies } = useTierChoice({ ...sale, plan });
  const checkout = useCheckout(channel);
  const [problem, report] = useState<Why>();
  const buy = async () => {
    report(undefined);
    if (me.value !== null) return checkout('me', { tier, currency: price.currency });
    await signUpToBuy('paywall', `${tier} ${price.currency} ${minor}`);
    return undefined;
  };
  // Only the very purchase that the visitor chose, and only if the account needs it.
  const resume = async (choice: string) => {
    const [chosen, currency, seen] = choice.split(' ');
    const order = { tier: Number(chosen), currency };
    const asked = offer.prices.find((p) => p.currency === currency)?.tiers[order.tier - 1];
    if (own || asked !== Number(seen) || order.tier < needed || (await enter(sale))) return;
    const answer = await checkout('me', order);
    if (!answer.ok) report(answer);
  };
  useResumed('paywall', (choice) => void resume(choice));
  const forNewPlan = tier >= needed ? t.watchFor(cost) : t.payMonthly(cost);
  const { text } = offer.tiers[tier - 1]!;
  return (
    <>
      {text && (
        <p class="muted">
          <bdi>{text}</bdi>
        </p>
      )}
      {tier < needed && <p class="note warn">{t.tierTooLow}</p>}
      <PaymentUnderWay channel={channel} />
      {problem && <Problem why={problem} />}
      <CustomForm<unknown>
        button={plan ? t.upgradeFor(cost) : forNewPlan}
        send={plan ? upgrade : buy}
        isDisposable
      />
      <p class="muted small">{termsFor(own)}</p>
      <details>
        <summary>{t.compareTiers}</summary>
        <div class="stack">
          {tiers}
          {currencies}
        </div>
      </details>
    </>
  );
}

/** Nobody who has paid gets a button that would charge again. */
function Action(sale: Sale) {
  const { own, failed } = useOwn(sale.channel);
  if (own === undefined && failed) return <p role="status">{t.noAnswerTrying}</p>;
  if (own === undefined || me.value === undefined) return null;
  const isPaid = own !== null && isRunning(own);
  const isAwaited = me.value !== null && awaitedChannel.value === sale.channel;
  if (isPaid ? own.tier >= sale.needed : isAwaited) return <Confirming {...sale} />;
  if (own && hasPlan(own) && (!isPaid || own.plan_tier >= sale.needed)) {
    return (
      <p>
        {t.planUnpaid} <a href="/-/account/subscriptions">{t.manageSubscription}</a>
      </p>
    );
  }
  // A gift of a lower tier is running, and the new plan has not been reported yet.
  if (isAwaited && !own?.plan) return <Confirming {...sale} />;
  return <Buy key={own?.plan_tier} {...sale} own={own} />;
}

/** A frame on another site has no log-in, so the purchase opens on the video's own page. */
function LinkToPage({ video, ...sale }: Sale & { video: Subject }) {
  const { cost } = useTierChoice(sale);
  let path = `/${sale.channel}`;
  if (video.broadcast) path += `/vod/${video.broadcast}`;
  if (video.clip) path += `/clip/${video.clip}`;
  return (
    <a class="btn main full" href={path} target="_blank">
      {t.watchFor(cost)}
    </a>
  );
}

function Preview({ of }: { of: NonNullable<ChannelOffer['preview']> }) {
  return (
    <Picture key={of.thumbnail} url={of.thumbnail}>
      {'live' in of && of.live ? (
        <span class="live">{t.live}</span>
      ) : (
        <span class="mark">{clock(of.duration_ms / 1000)}</span>
      )}
    </Picture>
  );
}

/** A refusal names only the first right that is missing. */
function neededTier(why: Refusal, offer: ChannelOffer, { screen, id }: Place): number {
  const isOffline = offer.videos !== undefined && !offer.preview;
  const wantsOnlyChannel = screen === 'channel' && (id !== '' || isOffline);
  return wantsOnlyChannel && why.broadcast === undefined
    ? why.tier
    : Math.max(why.tier, subjectTier(offer) ?? 0);
}

interface Props {
  why: Refusal;
  offer: ChannelOffer;
  place: Place;
  level: 1 | 2;
  /** The link to log in. */
  children: ComponentChildren;
}

export function Paywall({ why, offer, place, level, children }: Props) {
  const { channel, broadcast } = why;
  const { preview, videos = [] } = offer;
  const Heading = level === 1 ? 'h1' : 'h2';
  const isBare = place.screen === 'embed';
  const seller = <bdi>{channelLabel(channel, offer)}</bdi>;
  const sale = { channel, offer, needed: neededTier(why, offer, place), subject: { broadcast } };
  const isForLive = broadcast === 'live' || sale.needed > why.tier;
  const ofChannel = isForLive ? t.paywallTitles.live : t.paywallTitles.channel;
  const general = Object.keys(pastOf(place)).length > 0 ? t.paywallTitles.video : ofChannel;
  return (
    <>
      <div class={preview ? 'paywall with-picture' : 'paywall'} style={{ '--hue': hue(channel) }}>
        {preview && <Preview of={preview} />}
        <div class="stack">
          <p class="row">
            <Icon name="lock" />
            {level === 1 && !isBare ? <a href={`/${channel}`}>{seller}</a> : seller}
          </p>
          <Heading class="big">
            <bdi>{preview?.title ? preview.title : general}</bdi>
          </Heading>
          <p>{needsTierText(channel, sale.needed)}</p>
          {isBare ? <LinkToPage {...sale} video={pastOf(place)} /> : <Action {...sale} />}
          {children}
        </div>
      </div>
      {level === 1 && !isBare && videos.length > 0 && (
        <section class="stack">
          <h2>{t.videosForSubscribers}</h2>
          <div class="cards">
            {videos.map((b) => (
              <BroadcastCard key={b.broadcast} channel={channel} broadcast={b} />
            ))}
          </div>
        </section>
      )}
    </>
  );
}
