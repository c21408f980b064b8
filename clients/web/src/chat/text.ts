// Text of chat messages: what somebody typed as one line, and a message as plain text and links.

/** Typed or pasted text as the gateway takes it: one line, no control characters, no halves of characters. */
export function oneLine(text: string): string {
  return text
    .replace(/ *[\t-\r\u0085\u2028\u2029][\t-\r\u0085\u2028\u2029 ]*/g, ' ')
    .replace(/[\p{Cc}\p{Cs}]/gu, '')
    .trim();
}

/** The name of a user or channel as people type it. */
export function nameOf(typed = ''): string {
  return typed.trim().replace(/^[@#]/, '').toLowerCase();
}

/** The unfinished mention or emote code at the end of `text`. It may follow punctuation. */
export function unfinished(text: string): string | undefined {
  const word = /\S*$/.exec(text)![0];
  if (word.includes('/')) return undefined; // a link
  return /(?:^|[^\w@])(@\w*|:[\w+-]{2,})$/.exec(word)?.[1];
}

/** The letters at the end of `text` that may be the start of an emote's name. */
export function unfinishedName(text: string): string | undefined {
  return /(?:^|[\s(["'*,])(\w{2,})$/.exec(text)?.[1];
}

export interface Piece {
  text: string;
  href?: string;
}

// White space, quotation marks, full-width punctuation, emoji and invisible formatting end a link, and so does a comma before the next
// one. Browsers copy addresses with these encoded.
const LINK = new RegExp(
  '(?:https?://|www\\.)(?:(?![,;|]https?://)[^\\s<>"`‘’“”„«»‹›—「」『』【】〈〉《》（）。、，！？；：' +
    '\\p{Extended_Pictographic}\\p{Regional_Indicator}' +
    '\\u061c\\u200b\\u200e\\u200f\\u202a-\\u202e\\u2060-\\u2069\\ufeff])+',
  'giu',
);
const WHOLE = /^(?:https?:\/\/[^/?#]|www\.[^./?#]+\.[^./?#])/i;
const SENTENCE = /[.,:;!?'*…‘’؟،؛।]$/;
const OPENING: Record<string, string> = { ')': '(', ']': '[', '}': '{' };

function count(text: string, char: string): number {
  return text.split(char).length - 1;
}

/** Without the punctuation that belongs to the sentence: "(see https://example.org/a_(b))." links to https://example.org/a_(b). */
function withoutSentence(link: string): string {
  for (;;) {
    const last = link.slice(-1);
    const opening = OPENING[last];
    const isStray = opening !== undefined && count(link, opening) < count(link, last);
    if (!isStray && !SENTENCE.test(link)) return link;
    link = link.slice(0, -1);
  }
}

function hrefOf(link: string): string | undefined {
  if (!WHOLE.test(link)) return undefined;
  const href = /^www/i.test(link) ? `http://${link}` : link;
  try {
    return new URL(href).hostname === '' ? undefined : href;
  } catch {
    return undefined;
  }
}

/** A closing isolate without its opening one would end the isolation that the page puts around a text. */
function balanced(text: string): string {
  let depth = 0;
  return text.replace(/[\u2066-\u2069]/g, (c) => {
    if (c !== '\u2069') depth++;
    else if (depth === 0) return '';
    else depth--;
    return c;
  });
}

export function pieces(message: string): Piece[] {
  const text = balanced(message);
  const out: Piece[] = [];
  let at = 0;
  for (const m of text.matchAll(LINK)) {
    const start = m.index ?? 0;
    const link = withoutSentence(m[0]);
    const href = /[\w@./-]/.test(text.charAt(start - 1)) ? undefined : hrefOf(link);
    if (href === undefined) continue;
    if (start > at) out.push({ text: text.slice(at, start) });
    out.push({ text: link, href });
    at = start + link.length;
  }
  if (at < text.length) out.push({ text: text.slice(at) });
  return out;
}
