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

/** The field that an error is about. Some errors name it only by their code or their message. */
export function fieldOf({ code, message, failure }: Why): string {
  return failure?.field ?? /^(\w+): /.exec(message)?.[1] ?? code;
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
  if (why.code === '' && why.message !== '') return why.message; // from `invalid`
  const general = readsEnglish() ? undefined : (t.apiErrors[why.code] ?? t.chatErrors[why.code] ?? t.unknownProblem);
  return (
    t.problemsAbout[`${why.code} ${fieldOf(why)}`] ??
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
