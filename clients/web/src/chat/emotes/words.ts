// Finds mentions, emotes and the codes of emoji in a message. For emotes, the gateway applies the
// same rules (nodes/site/gate/emote_scan.c).

export interface Part {
  /** `code` looks like ":fire:", and may be no emoji's name. */
  kind: 'text' | 'mention' | 'emote' | 'code';
  text: string;
  /** In lower case, without `@` and colons. */
  name: string;
}

const MENTION = /^@(\w{2,25})\b/;
const EMOTE_CODE = /^:(\w+):/;
const EMOJI_CODE = /^:([\w+-]{1,80}):/;
const NAME = /^\w+/;
const IN_WORD = /[_\p{L}\p{M}\p{N}]/u;
const KEYCAP = /^(?:\ufe0f|\u20e3)/;

function isInWord(character = ''): boolean {
  return IN_WORD.test(character) && !KEYCAP.test(character);
}

/**
 * `near` is beside a name, and `far` beyond it. They make the name a part of something else, as in
 * "@name", "name's" or "name.org".
 */
function isAttached(near = '', far = ''): boolean {
  return isInWord(near) || /[@#$%&=+/\\]/.test(near) || (/[-.'’:]/.test(near) && isInWord(far));
}

class Scan {
  private at = 0;
  private previous = ''; // empty at the start of the text, and after an emote or a code
  private beforePrevious = '';
  private hasDot = false; // since the last space
  private isInLink = false;

  constructor(
    private readonly text: string,
    private readonly emotes: string[],
  ) {}

  *parts(): Generator<Part> {
    let plain = '';
    while (this.at < this.text.length) {
      const part = this.isInLink ? undefined : this.find(this.text.slice(this.at));
      if (!part) {
        plain += this.passCharacter();
        continue;
      }
      if (plain !== '') yield { kind: 'text', text: plain, name: '' };
      yield part;
      plain = '';
      this.at += part.text.length;
      this.previous = part.kind === 'mention' ? part.text.slice(-1) : '';
      this.beforePrevious = '';
    }
    if (plain !== '') yield { kind: 'text', text: plain, name: '' };
  }

  private find(rest: string): Part | undefined {
    if (rest.startsWith(':')) return this.emote(EMOTE_CODE.exec(rest)) ?? this.emojiCode(rest);
    if (!rest.startsWith('@')) return this.word(rest);
    const mention = /\w/.test(this.previous) ? null : MENTION.exec(rest);
    if (!mention) return undefined;
    return { kind: 'mention', text: mention[0], name: mention[1]!.toLowerCase() };
  }

  private emote(match: RegExpExecArray | null): Part | undefined {
    if (!match) return undefined;
    const name = (match[1] ?? match[0]).toLowerCase();
    return this.emotes.includes(name) ? { kind: 'emote', text: match[0], name } : undefined;
  }

  private word(rest: string): Part | undefined {
    const isBotCommand = this.previous === '!' && this.at === 1;
    if (isBotCommand || isAttached(this.previous, this.beforePrevious)) return undefined;
    const part = this.emote(NAME.exec(rest));
    if (!part) return undefined;
    const after = rest.slice(part.text.length);
    const [near, far] = after;
    const isWhole = EMOTE_CODE.test(after) || !(KEYCAP.test(after) || isAttached(near, far));
    return isWhole ? part : undefined;
  }

  /** "12:100:5" and "std::x::y" have none. Scripts without spaces may touch one. */
  private emojiCode(rest: string): Part | undefined {
    const match = EMOJI_CODE.exec(rest);
    if (!match || /\w:?$/.test(this.beforePrevious + this.previous)) return undefined;
    if (/^\w/.test(rest.slice(match[0].length))) return undefined;
    return { kind: 'code', text: match[0], name: match[1]!.toLowerCase() };
  }

  /**
   * A link begins with a slash after a colon or a dot. A space, an emoji or punctuation outside
   * ASCII ends it.
   */
  private passCharacter(): string {
    const c = String.fromCodePoint(this.text.codePointAt(this.at)!);
    this.at += c.length;
    if (c === ' ' || (c > '\x7f' && !isInWord(c))) this.hasDot = this.isInLink = false;
    this.hasDot ||= c === '.';
    this.isInLink ||= c === '/' && (this.hasDot || this.previous === ':');
    [this.beforePrevious, this.previous] = [this.previous, c];
    return c;
  }
}

/** `emotes` are the names that the author may use. The parts' texts add up to `text`. */
export function partsOf(text: string, emotes: string[]): Part[] {
  return [...new Scan(text, emotes).parts()];
}
