// Why something did not work: in the page's language where it is known, else as the node says.
import type { Failure } from '../net/api';
import { readsEnglish, t } from '../text';
import { Icon } from './icon';

/** `label` is the form's name for the invalid field. */
export interface Why {
  status: number;
  code: string;
  message: string;
  failure?: Partial<Failure>;
  label?: string;
}

/** A form's own refusal of a field. `text` is in the reader's language. */
export function invalid(field: string, text: string) {
  return { ok: false, status: 400, code: '', message: text, failure: { field } } as const;
}

/** Some codes are the name of their field. */
export function fieldOf({ code, failure }: Why): string {
  return failure?.field ?? code;
}

/** Other codes have texts of their own. */
const GENERAL_CODES = ['malformed', 'bad_request', 'invalid'];

function brokenRule({ code, failure = {}, label = failure.field }: Why): string | undefined {
  const { rule = '', min = 0, max = 0, choices = [] } = failure;
  if (!label || !GENERAL_CODES.includes(code)) return undefined;
  if (rule === 'choice') return t.fieldChoice(label, choices.filter(Boolean).join(', '));
  const text = t.fieldLimits[rule]?.(label, min, max) ?? t.fieldRules[rule]?.(label);
  return text ?? (readsEnglish() ? undefined : t.fieldInvalid(label));
}

export function explain(why: Why): string {
  const [subject] = why.message.split(':');
  const general = readsEnglish() ? undefined : (t.apiErrors[why.code] ?? t.chatErrors[why.code]);
  return (
    t.problemsAbout[`${why.code} ${subject}`] ??
    brokenRule(why) ??
    t.problems[why.code] ??
    t.refusals[why.code] ??
    general ??
    (why.message.charAt(0).toUpperCase() + why.message.slice(1) || t.problems.no_answer!)
  );
}

export function Problem({ why }: { why: Why }) {
  return (
    <p class="note err" role="alert">
      <Icon name="warn" />
      <span>{explain(why)}</span>
    </p>
  );
}
