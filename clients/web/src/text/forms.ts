// Numbers in texts, and words that depend on them.

// The browser's own formats delay the first picture: the first one takes a tenth of a second. English integers do without.
const numbers = new Map<string, Intl.NumberFormat>();
const rules = new Map<string, Intl.PluralRules>();

export function number(language: string, n: number): string {
  if (language === 'en' && Number.isSafeInteger(n))
    return String(n).replace(/\B(?=(?:\d{3})+$)/g, ',');
  let format = numbers.get(language);
  if (!format) numbers.set(language, (format = new Intl.NumberFormat(language)));
  return format.format(n);
}

/** An amount as people type it, in the smallest unit: "5,50", "1.000,50", "٥٫٥٠". NaN: it is none. */
export function amountOf(text: string, digits: number): number {
  const plain = text
    .trim()
    .replace(/[٠-٩]/g, (c) => String(c.charCodeAt(0) - 0x660))
    .replace(/٫/g, '.')
    .replace(/[\s٬'’]/g, '');
  const [all, whole = '', part = ''] = /^([\d.,]*?)(?:[.,](\d{0,2}))?$/.exec(plain) ?? [];
  const isNumber =
    all !== undefined && /\d/.test(all) && /^\d{1,3}(?:[.,]\d{3})+$|^\d*$/.test(whole);
  return isNumber
    ? Math.round(Number(`${whole.replace(/[.,]/g, '') || '0'}.${part || '0'}`) * 10 ** digits)
    : NaN;
}

/** The form that the language uses with n. */
export function pluralForm(language: string, n: number): Intl.LDMLPluralRule {
  if (language === 'en') return n === 1 ? 'one' : 'other';
  let rule = rules.get(language);
  if (!rule) rules.set(language, (rule = new Intl.PluralRules(language)));
  return rule.select(n);
}

/** Seconds of "95", "1:35" or "0:01:35"; NaN for other text. */
export function secondsOf(text: string): number {
  const parts = text
    .normalize('NFKC')
    .replace(/[٠-٩۰-۹]/g, (digit) => String(digit.charCodeAt(0) % 16))
    .split(':');
  return parts.length <= 3 && parts.every((part) => /^\s*\d+\s*$/.test(part))
    ? parts.reduce((sum, part) => 60 * sum + Number(part), 0)
    : NaN;
}

/** Seconds of the `t` in a link: "250", "4:10", "4m10s" or "1h2m". NaN for other text. */
export function startOf(text: string): number {
  const [all, hours = 0, minutes = 0, seconds = 0] =
    /^(?:(\d+)h)?(?:(\d+)m)?(?:(\d+)(?:\.\d*)?s?)?$/i.exec(text) ?? [];
  if (!all) return secondsOf(text.split('.')[0] ?? '');
  return 3600 * Number(hours) + 60 * Number(minutes) + Number(seconds);
}

/** The same for texts that differ only in letter case or blanks. */
export function comparable(text: string): string {
  return text.normalize('NFKC').toLowerCase().replace(/\s+/g, ' ').trim();
}
