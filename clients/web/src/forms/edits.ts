// Finds out what the user has changed in a form, by comparing the values of its controls.
import { signal } from '@preact/signals';
import type { Unsaved } from '../app/unsaved';

export type Control = HTMLInputElement | HTMLSelectElement | HTMLTextAreaElement;

/** The values of the controls of each name. */
type Snapshot = Map<string, string>;

export function controlsOf(form: HTMLFormElement | null): Control[] {
  return [...(form?.querySelectorAll<Control>('input, select, textarea') ?? [])];
}

function valueOf(control: Control): string {
  const isBox = control.type === 'checkbox' || control.type === 'radio';
  return isBox ? String((control as HTMLInputElement).checked) : control.value;
}

/** A password manager fills in the current password without being asked. */
const NO_EDITS = '[readonly], [data-no-edit], [type=search], [autocomplete=current-password]';

export class Edits implements Unsaved {
  /** Follows `isChanged`, for rendering. */
  readonly showsChange = signal(false);
  private stored: Snapshot = new Map();
  isAbandoned = false;
  private isTouched = false;
  private focused: EventTarget | null = null;
  private readonly defaults = new WeakMap<Control, string>();

  constructor(private readonly form: { current: HTMLFormElement | null }) {}

  snapshot(): Snapshot {
    const values: Snapshot = new Map();
    for (const control of controlsOf(this.form.current)) {
      if (control.matches(NO_EDITS)) continue;
      values.set(control.name, `${values.get(control.name) ?? ''}\0${valueOf(control)}`);
    }
    return values;
  }

  /** Until the user touches the form, its values are the stored ones, however late they arrive. */
  observe = (): void => {
    if (!this.isTouched) this.stored = this.snapshot();
    controlsOf(this.form.current).forEach((control) => this.followDefault(control));
    this.showsChange.value = this.isChanged();
  };

  /** Chromium 150 focuses a date field again between its new value and its input event. */
  focus = ({ target }: FocusEvent): void => {
    if (target !== this.focused) this.observe();
    this.focused = target;
  };

  /** A refresh may bring a new text for a field that the user has left alone. */
  private followDefault(control: Control): void {
    if (!('defaultValue' in control) || control.type === 'hidden') return;
    const { name, value, defaultValue } = control;
    const wasDefault = this.stored.get(name) === `\0${this.defaults.get(control)}`;
    if (wasDefault && value === defaultValue) this.stored.set(name, `\0${value}`);
    this.defaults.set(control, defaultValue);
  }

  touch = (): void => {
    this.isTouched = true;
    this.isAbandoned = false;
    setTimeout(this.observe); // after the event's effects are rendered
  };

  changedNames(): string[] {
    const now = this.snapshot();
    const names = new Set([...now.keys(), ...this.stored.keys()]);
    return [...names].filter((name) => now.get(name) !== this.stored.get(name));
  }

  isChanged(): boolean {
    return this.isTouched && this.changedNames().length > 0;
  }

  /** What was typed during the request is still unsaved. */
  markSaved(sent: Snapshot): void {
    this.stored = sent;
    this.isTouched = this.isChanged();
    this.observe();
  }

  reset = (): void => {
    this.isTouched = false;
    this.showsChange.value = false;
  };
}
