// Notices in the page's language. Nodes write their text in English.
import { money } from '../app/format';
import { readsEnglish, t } from '../text';
import { withTierName } from '../tiers/names';
import type { Notice } from 'weir-client/chat/events';

/** A tip from before 0.6 has only its text. */
function tipText({ minor, currency, digits, ...e }: Notice): string {
  if (minor === undefined || currency === undefined || digits === undefined) return e.text;
  const tip = t.tipFrom(e.anonymous ? t.somebody : e.user, money(minor, { currency, digits }));
  return e.message ? `${tip}: ${e.message}` : tip;
}

/** Gifts to the room are one notice, but each receiver sees their own too. */
function wording(e: Notice, reader?: string): string {
  const { count = 1, index = 0 } = e;
  const by = e.by || t.somebody;
  if (e.text === '') return '';
  if (count > 1 && index === 0) return t.giftedToRoom(by, count, e.tier);
  if (count > 1 && e.user !== reader) return '';
  if (readsEnglish()) return e.text;
  if (e.kind === 'tip') return tipText(e);
  if (e.kind !== 'sub') return e.text;
  if (e.gift) return t.giftedToUser(by, e.user, e.tier);
  const text = t.subscribedAt(e.user, e.tier);
  return e.months > 1 ? `${text} (${t.monthsLong(e.months)})` : text;
}

/** '': it is not shown. */
export function noticeText(e: Notice, reader?: string): string {
  const text = wording(e, reader);
  return text !== '' && e.kind === 'sub' ? withTierName(text, e.room, e.tier) : text;
}
