// Forms. They show errors at their fields, and ask before edits are lost.
import type { ComponentChildren } from 'preact';
import { useContext, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { toast } from '../app/toast';
import { guardEdits } from '../app/unsaved';
import { Edits, type Control } from '../forms/edits';
import {
  checkControls,
  clearError,
  controlNamed,
  focusError,
  labelOf,
  showError,
} from '../forms/field_errors';
import { GroupContext, type Outcome } from '../forms/group';
import { askUnchecked, type Result } from '../net/api';
import type { AnswerOf, BodyOf, Change } from 'weir-client/api/requests';
import { t } from '../text';
import { explain, fieldOf, Problem, type Why } from './problem';

/** The fields that are not empty, by name. */
export type Values = Partial<Record<string, string>>;

/** More members for the request, or why it would fail. undefined: the user has cancelled. */
export type Reviewed = Result<Record<string, unknown>> | undefined;

interface Common<T> {
  /**
   * Names an action. A form without one has Save, which it shares within a FormGroup. false: the
   * buttons are among the children, and the pressed one's name and value are among the values.
   */
  button?: string | false;
  buttonClass?: string;
  class?: string;
  /** What was typed is not worth a question, as in a log-in. */
  isDisposable?: boolean;
  done?(value: T, form: HTMLFormElement): void;
  failed?: (why: Why) => void;
  children?: ComponentChildren;
}

type Sent<T> = Result<T> | undefined;

interface CustomProps<T> extends Common<T> {
  /** `edited` has the names of the changed fields. undefined: the user has cancelled. */
  send: (values: Values, form: HTMLFormElement, edited: string[]) => Sent<T> | Promise<Sent<T>>;
}

/** These are about a value, but may not say which. */
const ABOUT_A_VALUE = ['malformed', 'bad_text', 'filtered', 'no_links'];

function controlAtFault(form: HTMLFormElement, why: Why, edited: string[]): Control | undefined {
  if (why.status >= 500) return undefined;
  if (why.code === 'wrong_old') return controlNamed(form, 'old') ?? controlNamed(form, 'password');
  const isEvident = edited.length === 1 && ABOUT_A_VALUE.includes(why.code);
  return (
    controlNamed(form, fieldOf(why)) ?? (isEvident ? controlNamed(form, edited[0]) : undefined)
  );
}

/** Gives the form's element and edits, the error that belongs to no field, and `save`. */
function useSaving<T>(props: CustomProps<T>) {
  const element = useRef<HTMLFormElement>(null);
  const latest = useRef(props);
  latest.current = props;
  const [problem, setProblem] = useState<Why>();
  const member = useMemo(() => {
    const edits = new Edits(element);
    const check = () => {
      setProblem(undefined);
      return checkControls(element.current!);
    };
    const save = async (pressed?: HTMLButtonElement | null): Promise<Outcome> => {
      const form = element.current;
      if (!form) return 'cancelled';
      const { send, done, failed } = latest.current;
      const filled = [...new FormData(form)].filter(([, value]) => value !== '');
      if (pressed?.name) filled.push([pressed.name, pressed.value]);
      const sent = edits.snapshot();
      const edited = edits.changedNames();
      const answer = await send(Object.fromEntries(filled) as Values, form, edited);
      if (!answer) return 'cancelled';
      if (answer.ok) {
        edits.markSaved(sent);
        done?.(answer.value, form);
        return 'saved';
      }
      const control = controlAtFault(form, answer, edited);
      if (control) showError(control, explain({ ...answer, label: labelOf(control) }));
      else setProblem(answer);
      failed?.(answer);
      return 'failed';
    };
    return { edits, check, save };
  }, []);
  return { element, member, problem };
}

/** A form that sends its values in its own way. */
export function CustomForm<T>(props: CustomProps<T>) {
  const { button, buttonClass = 'btn main full', isDisposable, children } = props;
  const { element, member, problem } = useSaving(props);
  const { edits } = member;
  const [isBusy, setBusy] = useState(false);
  const around = useContext(GroupContext);
  const group = button === undefined ? around : undefined;
  useLayoutEffect(edits.observe);
  useLayoutEffect(() => group?.join(member), [group]);
  useLayoutEffect(
    () => (isDisposable ? undefined : guardEdits(element.current!, edits)),
    [isDisposable],
  );
  const submit = async (event: SubmitEvent) => {
    event.preventDefault();
    if (isBusy || event.target !== element.current) return;
    if (group) return group.save();
    if (!member.check()) return focusError(element.current);
    setBusy(true);
    const pressed = event.submitter as HTMLButtonElement | null;
    const outcome = await member.save(pressed).finally(() => setBusy(false));
    if (outcome === 'failed') focusError(element.current);
    if (outcome === 'saved' && button === undefined) toast(t.saved);
  };
  return (
    <form
      ref={element}
      class={props.class ?? 'stack'}
      noValidate
      onSubmit={(event) => void submit(event)}
      onFocusIn={edits.focus}
      onPointerDown={edits.observe}
      onClickCapture={edits.touch}
      onInputCapture={edits.touch}
      onDropCapture={edits.touch}
      onInput={(event) => clearError(event.target as Control)}
      onReset={edits.reset}
    >
      {children}
      {problem && <Problem why={problem} />}
      {/* Enter submits only a form with a button. */}
      {group && <button hidden />}
      {!group && button !== false && (
        <button class={buttonClass} aria-disabled={isBusy} aria-busy={isBusy}>
          {isBusy ? t.wait : (button ?? t.save)}
        </button>
      )}
    </form>
  );
}

interface Props<M extends Change, P extends string> extends Common<AnswerOf<M, P>> {
  method?: M;
  path: [BodyOf<M, P>] extends [never] ? never : P;
  /** Members besides the fields. */
  fixed?: Partial<BodyOf<M, P>>;
  /** Makes members of the fields. */
  prepare?: (values: Values) => Partial<BodyOf<M, P>>;
  /** Sends only the fields that were edited: somebody else may have changed the others. */
  isPatch?: boolean;
  /** Replaces the node's text for values that it can't read. */
  malformed?: string;
  /** Runs before the request, and may ask the user. */
  review?: (body: Record<string, unknown>) => Reviewed | Promise<Reviewed>;
}

/** Without a password in the form, `unauthorized` means that the log-in has ended. */
function codeOf(code: string, path: string, values: Values): string {
  if (code !== 'unauthorized' || !('password' in values)) return code;
  if (path.startsWith('/api/me')) return 'wrong_old';
  return /.@/.test(String(values.name)) ? 'wrong_address' : 'wrong_password';
}

/** A form whose fields are sent as JSON, in one request. */
export function Form<P extends string, M extends Change = 'POST'>(props: Props<M, P>) {
  const { method = 'POST', path, fixed, prepare, isPatch, malformed, review, ...common } = props;
  const send = async (values: Values, _: HTMLFormElement, edited: string[]) => {
    const members = Object.entries({ ...fixed, ...(prepare?.(values) ?? values) });
    const body = Object.fromEntries(members.filter(([name]) => !isPatch || edited.includes(name)));
    const reviewed: Reviewed = review ? await review(body) : { ok: true, value: {} };
    const answer = !reviewed?.ok
      ? reviewed
      : await askUnchecked<AnswerOf<M, P>>(method, path, { ...body, ...reviewed.value });
    if (!answer || answer.ok) return answer;
    if (malformed && answer.code === 'malformed')
      return { ...answer, code: '', message: malformed };
    return { ...answer, code: codeOf(answer.code, path, values) };
  };
  return <CustomForm {...common} send={send} />;
}
