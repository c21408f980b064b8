// Notices in the page's language. Nodes write their text in English.
import { t } from '../text';
import type { Notice } from './events';

const TIP = /^(\S+) tipped (\S+ [A-Z]{3})(: .*)?$/su;
const ANONYMOUS = 'Somebody';

export function noticeText(e: Notice): string {
  if (document.documentElement.lang === 'en' || e.text === '') return e.text;
  if (e.kind === 'tip') {
    const [, who, amount = '', words = ''] = TIP.exec(e.text) ?? [];
    if (who === undefined) return e.text;
    return t.notices.tip(who === ANONYMOUS ? t.nobodyNamed : who, amount) + words;
  }
  if (e.kind !== 'sub') return e.text;
  if (e.gift) return t.notices.gift(e.by || t.nobodyNamed, e.user, e.tier);
  const text = t.notices.sub(e.user, e.tier);
  return e.months > 1 ? `${text} (${t.monthsLong(e.months)})` : text;
}
