// A form whose fields are sent as JSON.
import type { ComponentChildren } from 'preact';
import { useRef, useState } from 'preact/hooks';
import { askUnchecked, type Result } from '../net/api';
import type { AnswerOf, BodyOf, Change } from '../net/requests';
import { t } from '../text';
import { Problem, type Why } from './problem';

/** The fields that are not empty, by name. */
export type Values = Partial<Record<string, string>>;

/** More members for the request, or why it would fail. undefined: the user has cancelled. */
export type Reviewed = Result<Record<string, unknown>> | undefined;

interface Props<M extends Change, P extends string> {
  method?: M;
  path: [BodyOf<M, P>] extends [never] ? never : P;
  button: string;
  /** Members besides the fields. */
  fixed?: Partial<BodyOf<M, P>>;
  /** Makes members of the fields. */
  prepare?: (values: Values) => Partial<BodyOf<M, P>>;
  /** Sends only the fields that were edited: somebody else may have changed the others. */
  isPatch?: boolean;
  /** Replaces the node's text for values that it can't read. */
  malformed?: string;
  /** Runs before the request, and may ask the user. */
  review?: (body: Record<string, unknown>) => Promise<Reviewed>;
  done(value: AnswerOf<M, P>, form: HTMLFormElement): void;
  failed?: (why: Why) => void;
  children: ComponentChildren;
}

/** Without a password in the form, `unauthorized` means that the log-in has ended. */
function codeOf(code: string, path: string, values: Record<string, unknown>): string {
  if (code !== 'unauthorized' || !('password' in values)) return code;
  if (path.startsWith('/api/me')) return 'wrong_old';
  return /.@/.test(String(values.name)) ? 'wrong_address' : 'wrong_password';
}

function labelOf(form: HTMLFormElement, name = ''): string | undefined {
  return (
    (form.elements.namedItem(name) as HTMLInputElement | null)?.labels?.[0]?.firstChild
      ?.textContent ?? undefined
  );
}

export function Form<P extends string, M extends Change = 'POST'>({
  method,
  path,
  button,
  fixed,
  prepare,
  isPatch = false,
  malformed,
  review,
  done,
  failed,
  children,
}: Props<M, P>) {
  const [isBusy, busy] = useState(false);
  const [problem, explain] = useState<Why>();
  const edited = useRef(new Set<string>());
  const submit = async (e: SubmitEvent) => {
    e.preventDefault();
    const form = e.currentTarget as HTMLFormElement;
    busy(true);
    const values = Object.fromEntries(
      [...new FormData(form)].filter(([, v]) => v !== ''),
    ) as Values;
    const sent = edited.current;
    edited.current = new Set();
    const members = Object.entries({ ...fixed, ...(prepare?.(values) ?? values) }).filter(
      ([name]) => !isPatch || sent.has(name),
    );
    const body = Object.fromEntries(members);
    const reviewed: Reviewed = review ? await review(body) : { ok: true, value: {} };
    const answer = reviewed?.ok
      ? await askUnchecked<AnswerOf<M, P>>(method ?? 'POST', path, { ...body, ...reviewed.value })
      : reviewed;
    if (!answer?.ok) sent.forEach((name) => edited.current.add(name));
    busy(false);
    if (!answer) return;
    explain(
      answer.ok
        ? undefined
        : {
            ...answer,
            code: codeOf(answer.code, path, values),
            label: labelOf(form, answer.failure?.field),
          },
    );
    if (answer.ok) done(answer.value, form);
    else failed?.(answer);
  };
  return (
    <form
      class="stack"
      onSubmit={(e) => void submit(e)}
      onInput={(e) => edited.current.add((e.target as HTMLInputElement).name)}
    >
      {children}
      {problem && (
        <Problem
          why={
            malformed && problem.code === 'malformed'
              ? { ...problem, code: '', message: malformed }
              : problem
          }
        />
      )}
      <button class="btn main full" disabled={isBusy} aria-busy={isBusy}>
        {isBusy ? t.wait : button}
      </button>
    </form>
  );
}
