// A form whose fields are sent as JSON.
import type { ComponentChildren } from 'preact';
import { useRef, useState } from 'preact/hooks';
import { ask, type Result } from '../net/api';
import { t } from '../text';
import { Problem } from './problem';

interface Props<T> {
  method?: string;
  path: string;
  button: string;
  /** Members besides the fields. */
  fixed?: Record<string, unknown>;
  /** Changes what is sent. */
  prepare?: (values: Record<string, unknown>) => Record<string, unknown>;
  /** Sends only the fields that were edited: somebody else may have changed the others. */
  isPatch?: boolean;
  /** Replaces the node's text for values that it can't read. */
  malformed?: string;
  done(value: T, form: HTMLFormElement): void;
  failed?: (why: Extract<Result<T>, { ok: false }>) => void;
  children: ComponentChildren;
}

/** Without a password in the form, `unauthorized` means that the log-in has ended. */
function codeOf(code: string, path: string, values: Record<string, unknown>): string {
  if (code !== 'unauthorized' || !('password' in values)) return code;
  if (path.startsWith('/api/me')) return 'wrong_old';
  return /.@/.test(String(values.name)) ? 'wrong_address' : 'wrong_password';
}

export function Form<T>({ method = 'POST', path, button, fixed, prepare = (v) => v, isPatch = false, malformed, done, failed, children }: Props<T>) {
  const [isBusy, busy] = useState(false);
  const [problem, explain] = useState<Extract<Result<T>, { ok: false }>>();
  const edited = useRef(new Set<string>());
  const submit = async (e: SubmitEvent) => {
    e.preventDefault();
    const form = e.currentTarget as HTMLFormElement;
    busy(true);
    const values = Object.fromEntries([...new FormData(form)].filter(([, v]) => v !== ''));
    const sent = edited.current;
    edited.current = new Set();
    const members = Object.entries(prepare({ ...fixed, ...values })).filter(([name]) => !isPatch || sent.has(name));
    const answer = await ask<T>(method, path, Object.fromEntries(members));
    if (!answer.ok) sent.forEach((name) => edited.current.add(name));
    busy(false);
    explain(answer.ok ? undefined : { ...answer, code: codeOf(answer.code, path, values) });
    if (answer.ok) done(answer.value, form);
    else failed?.(answer);
  };
  return (
    <form class="stack" onSubmit={(e) => void submit(e)} onInput={(e) => edited.current.add((e.target as HTMLInputElement).name)}>
      {children}
      {problem && <Problem why={malformed && problem.code === 'malformed' ? { ...problem, code: '', message: malformed } : problem} />}
      <button class="btn main full" disabled={isBusy} aria-busy={isBusy}>{isBusy ? t.wait : button}</button>
    </form>
  );
}
