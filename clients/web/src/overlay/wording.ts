// The kinds of alerts, and what each one says.
import { money } from '../app/format';
import { noticeText } from '../chat/notices';
import type { AlertKinds } from '../net/api';
import { t } from '../text';
import { tierName } from '../tiers/names';
import type { Notice, RoomEvent } from 'weir-client/chat/events';

export type Kind = keyof AlertKinds;

/** nodes/site/channel_settings.c refuses others. */
export const PLACEHOLDERS: Record<Kind, string[]> = {
  follow: ['name'],
  sub: ['name', 'tier', 'months'],
  gift: ['name', 'tier', 'count'],
  tip: ['name', 'amount', 'message'],
  raid: ['name', 'viewers'],
};
export const KINDS = Object.keys(PLACEHOLDERS) as Kind[];

export interface Wording {
  /** Absent for a plain test. */
  kind?: Kind;
  /** Shown unless the streamer has written a text. */
  standard: string;
  values: Record<string, string>;
}

const figure = (n: number) => n.toLocaleString(document.documentElement.lang);

function followWording(name: string): Wording {
  return { kind: 'follow', standard: t.newFollower(name), values: { name } };
}

function raidWording(name: string, viewers: number): Wording {
  const values = { name, viewers: figure(viewers) };
  return { kind: 'raid', standard: t.raided(name, viewers), values };
}

/** A tip from before 0.6 has no amount. */
function amountOf({ minor, currency, digits }: Notice): string {
  if (minor === undefined || currency === undefined || digits === undefined) return '';
  return money(minor, { currency, digits });
}

function noticeWording(e: Notice): Wording | undefined {
  const standard = noticeText(e);
  if (standard === '') return undefined;
  if (e.kind === 'tip') {
    const name = e.anonymous ? t.somebody : e.user;
    const values = { name, amount: amountOf(e), message: e.message ?? '' };
    return { kind: 'tip', standard, values };
  }
  const tier = tierName(e.room, e.tier);
  if (e.gift) {
    const values = { name: e.by || t.somebody, tier, count: figure(e.count ?? 1) };
    return { kind: 'gift', standard, values };
  }
  return { kind: 'sub', standard, values: { name: e.user, tier, months: figure(e.months) } };
}

/** With made-up values, for previews and tests. */
export function sampleWording(kind: Kind, channel: string): Wording {
  const name = t.alertSampleName;
  const tier = tierName(channel, 1);
  const amount = money(500, { currency: 'eur', digits: 2 });
  const message = t.alertSampleMessage;
  switch (kind) {
    case 'follow':
      return followWording(name);
    case 'raid':
      return raidWording(name, 42);
    case 'sub':
      return { kind, standard: t.subscribedAt(name, 1), values: { name, tier, months: figure(3) } };
    case 'gift':
      return {
        kind,
        standard: t.giftedToRoom(name, 5, 1),
        values: { name, tier, count: figure(5) },
      };
    case 'tip':
      return {
        kind,
        standard: `${t.tipFrom(name, amount)}: ${message}`,
        values: { name, amount, message },
      };
  }
}

/** undefined: the event causes no alert. */
export function wordingOf(e: RoomEvent): Wording | undefined {
  switch (e.type) {
    case 'follow':
      return e.again || e.user === '' ? undefined : followWording(e.user);
    case 'raided':
      return raidWording(e.channel, e.viewers);
    case 'notice':
      return noticeWording(e);
    case 'test_alert': {
      const kind = KINDS.find((known) => known === e.kind);
      return kind ? sampleWording(kind, e.room) : { standard: t.testAlert, values: {} };
    }
    default:
      return undefined;
  }
}

/** The streamer's words are at the even places, and values at the odd ones. */
export function fill(text: string | undefined, { standard, values }: Wording): string[] {
  if (!text) return [standard];
  const known = Object.keys(values).join('|');
  return text
    .split(new RegExp(`\\{(${known})\\}`))
    .map((part, i) => (i % 2 === 0 ? part : (values[part] ?? '')));
}
