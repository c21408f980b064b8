// Shows errors at their controls. It works on the DOM, so that any control with a name takes part.
import { t } from '../text';
import { controlsOf, type Control } from './edits';

const notes = new WeakMap<Control, HTMLElement>();
/** These keep their name by `aria-label`, because the error is inside their label. */
const named = new WeakSet<Control>();
let lastId = 0;

export function labelOf(control: Control): string {
  const label = control.getAttribute('aria-label') ?? control.labels?.[0]?.firstChild?.textContent;
  return (label || control.labels?.[0]?.textContent || control.name).trim();
}

export function controlNamed(form: HTMLFormElement, name: string): Control | undefined {
  return controlsOf(form).find(
    (control) => name && control.name === name && control.type !== 'hidden',
  );
}

/** A group of radio buttons has one error, at its last button. */
function bearerOf(control: Control): Control {
  if (control.type !== 'radio' || !control.form) return control;
  return (
    controlsOf(control.form)
      .filter(({ name }) => name === control.name)
      .pop() ?? control
  );
}

export function clearError(edited: Control): void {
  const control = bearerOf(edited);
  const note = notes.get(control);
  if (!note) return;
  notes.delete(control);
  note.remove();
  if (named.delete(control)) control.removeAttribute('aria-label');
  control.removeAttribute('aria-invalid');
  const others = control.getAttribute('aria-describedby')?.replace(note.id, '').trim();
  if (others) control.setAttribute('aria-describedby', others);
  else control.removeAttribute('aria-describedby');
}

export function showError(wrong: Control, text: string): void {
  const control = bearerOf(wrong);
  clearError(control);
  const note = document.createElement('span');
  note.id = `field-error-${++lastId}`;
  note.className = 'field-error';
  note.setAttribute('role', 'alert');
  note.textContent = text;
  notes.set(control, note);
  if (control.matches('label.field :not([aria-label])')) {
    control.setAttribute('aria-label', labelOf(control));
    named.add(control);
  }
  (control.closest('.field > *') ?? control.closest('label') ?? control).after(note);
  control.closest('details')?.setAttribute('open', '');
  control.setAttribute('aria-invalid', 'true');
  const hint = control.getAttribute('aria-describedby') ?? '';
  control.setAttribute('aria-describedby', `${note.id} ${hint}`.trim());
}

/** The browser's own texts are in the browser's language, which need not be the page's. */
function brokenConstraint(control: Control): string {
  const { validity, min, max, type } = control as HTMLInputElement;
  const label = labelOf(control);
  if (validity.customError) return control.validationMessage;
  if (type === 'radio') return t.chooseAnOption;
  if (validity.valueMissing) return t.fieldRules.required(label);
  if (validity.rangeUnderflow) return t.fieldAtLeast(label, min);
  if (validity.rangeOverflow) return t.fieldAtMost(label, max);
  return type === 'email' ? t.apiErrors.email : t.fieldInvalid(label);
}

/** Marks all controls that break their constraints. true: there is none. */
export function checkControls(form: HTMLFormElement): boolean {
  const controls = controlsOf(form);
  controls.forEach(clearError);
  const wrong = controls.filter((control) => !control.checkValidity());
  for (const control of wrong) showError(control, brokenConstraint(control));
  return wrong.length === 0;
}

export function focusError(area: Element | null): void {
  const first = area?.querySelector<HTMLElement>('[aria-invalid=true], form > .note.err');
  first?.focus({ preventScroll: true });
  first?.scrollIntoView({ block: 'center' });
}
