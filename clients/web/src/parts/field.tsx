// Fields of forms.
import type { ComponentChildren } from 'preact';
import { useId, useState } from 'preact/hooks';
import { toast } from '../app/toast';
import { t } from '../text';
import { Icon } from './icon';

interface FieldProps {
  label: ComponentChildren;
  hint?: ComponentChildren;
  name: string;
  type?: 'text' | 'email' | 'date' | 'time' | 'datetime-local' | 'number' | 'url' | 'file';
  accept?: string;
  placeholder?: string;
  step?: string;
  min?: string;
  max?: string;
  autocomplete?: string;
  autocapitalize?: 'none';
  spellcheck?: boolean;
  inputMode?: 'numeric' | 'decimal';
  dir?: 'auto' | 'ltr';
  /** The id of a <datalist>. */
  list?: string;
  pattern?: string;
  maxLength?: number;
  required?: boolean;
  autofocus?: boolean;
  defaultValue?: string;
}

interface LabelledProps extends Pick<FieldProps, 'label' | 'hint'> {
  children: (link: { id: string; 'aria-describedby'?: string }) => ComponentChildren;
}

/** A label and a hint around any control. */
export function Labelled({ label, hint, children }: LabelledProps) {
  const id = useId();
  return (
    <div class="field">
      <label for={id}>{label}</label>
      {children({ id, 'aria-describedby': hint ? `${id}-hint` : undefined })}
      {hint && (
        <span class="muted small" id={`${id}-hint`}>
          {hint}
        </span>
      )}
    </div>
  );
}

export function Field({ label, hint, ...input }: FieldProps) {
  return (
    <Labelled label={label} hint={hint}>
      {(link) => <input {...link} {...(input as object)} />}
    </Labelled>
  );
}

export function TextField({ label, hint, ...input }: FieldProps & { rows?: number }) {
  return (
    <Labelled label={label} hint={hint}>
      {(link) => <textarea dir="auto" rows={4} {...link} {...(input as object)} />}
    </Labelled>
  );
}

export interface SelectProps extends Pick<
  FieldProps,
  'label' | 'hint' | 'name' | 'required' | 'defaultValue'
> {
  options: readonly (readonly [value: string, label: string])[];
  change?: (value: string) => void;
}

export function SelectField({
  label,
  hint,
  options,
  defaultValue,
  change,
  ...select
}: SelectProps) {
  return (
    <Labelled label={label} hint={hint}>
      {(link) => (
        <select {...link} {...select} onChange={(e) => change?.(e.currentTarget.value)}>
          {options.map(([value, text]) => (
            <option key={value} value={value} selected={value === defaultValue}>
              {text}
            </option>
          ))}
        </select>
      )}
    </Labelled>
  );
}

interface SwitchFieldProps extends Pick<FieldProps, 'label' | 'name'> {
  defaultChecked?: boolean;
  disabled?: boolean;
}

/** A switch that is saved with its form. Its value is `on`, or missing. */
export function SwitchField({ label, ...input }: SwitchFieldProps) {
  return (
    <label class="switch">
      <input type="checkbox" role="switch" {...input} />
      <span>{label}</span>
    </label>
  );
}

/** A password while it is typed. */
export function PasswordField({ label, hint, ...input }: FieldProps) {
  const [isShown, show] = useState(false);
  return (
    <Labelled label={label} hint={hint}>
      {(link) => (
        <div class="secret">
          <input
            {...link}
            autocapitalize="none"
            spellcheck={false}
            {...({ ...input, type: isShown ? 'text' : 'password' } as object)}
          />
          <button
            type="button"
            class="ib"
            aria-label={t.showPassword}
            title={t.showPassword}
            aria-pressed={isShown}
            onClick={() => show(!isShown)}
          >
            <Icon name="eye" />
          </button>
        </div>
      )}
    </Labelled>
  );
}

export async function copy(text: string): Promise<void> {
  try {
    await navigator.clipboard.writeText(text);
    toast(t.copied);
  } catch {
    toast(t.copyFailed); // browsers allow it on https pages only
  }
}

/** A text to copy, hidden at first when it is secret. */
export function CopyField({
  label,
  value,
  isSecret = false,
}: {
  label: string;
  value: string;
  isSecret?: boolean;
}) {
  const id = useId();
  const [isShown, show] = useState(!isSecret);
  return (
    <div class="field">
      <label for={id}>{label}</label>
      <div class="secret">
        <input
          id={id}
          readOnly
          dir="ltr"
          {...({ type: isShown ? 'text' : 'password' } as object)}
          value={value}
          autocomplete="off"
          onFocus={(e) => e.currentTarget.select()}
        />
        {isSecret && (
          <button
            type="button"
            class="ib"
            aria-label={t.show}
            title={t.show}
            aria-pressed={isShown}
            onClick={() => show(!isShown)}
          >
            <Icon name="eye" />
          </button>
        )}
        <button
          type="button"
          class="ib"
          aria-label={t.copyThis(label)}
          title={t.copyThis(label)}
          onClick={() => void copy(value)}
        >
          <Icon name="copy" />
        </button>
      </div>
    </div>
  );
}

/** Unlike `disabled`, `isBusy` keeps the focus. The caller then ignores changes. */
interface SwitchProps {
  isOn: boolean;
  change(isOn: boolean): void;
  disabled?: boolean;
  isBusy?: boolean;
  children: ComponentChildren;
}

export function Switch({ isOn, change, disabled, isBusy, children }: SwitchProps) {
  return (
    <label class="switch">
      <input
        type="checkbox"
        role="switch"
        checked={isOn}
        disabled={disabled}
        aria-disabled={isBusy}
        onChange={(e) => change(e.currentTarget.checked)}
      />
      <span>{children}</span>
    </label>
  );
}
