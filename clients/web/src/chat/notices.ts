// Notices in the page's language. Nodes write their text in English.
import { t } from '../text';
import type { Notice } from './events';

const TIP = /^(\S+) tipped (\S+ [A-Z]{3})(: .*)?$/su;
const ANONYMOUS = 'Somebody';

function tipText(text: string): string {
  const [, who, amount = '', words = ''] = TIP.exec(text) ?? [];
  if (who === undefined) return text;
  return t.tipFrom(who === ANONYMOUS ? '' : who, amount) + words;
}

/** '': it is not shown. Gifts to the room are one notice, but each receiver sees their own too. */
export function noticeText(e: Notice, reader?: string): string {
  const { by = '', count = 1, index = 0 } = e;
  if (e.text === '') return '';
  if (count > 1 && index === 0) return t.giftedToRoom(by, count, e.tier);
  if (count > 1 && e.user !== reader) return '';
  if (document.documentElement.lang === 'en') return e.text;
  if (e.kind === 'tip') return tipText(e.text);
  if (e.kind !== 'sub') return e.text;
  if (e.gift) return t.giftedToUser(by, e.user, e.tier);
  const text = t.subscribedAt(e.user, e.tier);
  return e.months > 1 ? `${text} (${t.monthsLong(e.months)})` : text;
}
