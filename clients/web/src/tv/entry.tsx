// Enter on a field opens a dialog in which a remote control can fill it.
import { render, type VNode } from 'preact';
import { Dialog } from '../parts/dialog';
import { isTextField, type TextField } from './fields';
import { Keyboard } from './keyboard';

function labelOf(field: TextField | HTMLSelectElement): string {
  const label = field.labels?.[0]?.innerText.split('\n')[0];
  return field.getAttribute('aria-label') ?? label ?? field.name;
}

function show(field: HTMLElement, dialog: (close: () => void) => VNode): void {
  const host = document.body.appendChild(document.createElement('div'));
  const close = () => {
    render(null, host);
    host.remove();
    field.focus({ preventScroll: true });
  };
  render(dialog(close), host);
}

function fill(field: TextField | HTMLSelectElement, value: string): void {
  field.value = value;
  for (const type of ['input', 'change']) field.dispatchEvent(new Event(type, { bubbles: true }));
}

function openKeyboard(field: TextField): void {
  show(field, (close) => {
    const done = (text: string) => {
      close();
      fill(field, text);
      if (!field.form?.matches('[role=search]')) return;
      // The form reads its text from a state, which changes a moment after the field.
      setTimeout(() => field.form?.dispatchEvent(new Event('submit', { cancelable: true })));
    };
    return <Keyboard title={labelOf(field)} field={field} close={close} done={done} />;
  });
}

/** A browser's own list is small on some TVs, and needs a pointer on others. */
function openOptions(select: HTMLSelectElement): void {
  show(select, (close) => (
    <Dialog title={labelOf(select)} close={close}>
      <div class="stack tight options">
        {[...select.options].map(({ value, text, selected, disabled }) => (
          <button
            key={value}
            type="button"
            class="chip"
            aria-pressed={selected}
            autofocus={selected}
            disabled={disabled}
            onClick={() => {
              close();
              fill(select, value);
            }}
          >
            {text}
          </button>
        ))}
      </div>
    </Dialog>
  ));
}

export const needsKeyboard = (element: Element): element is TextField =>
  isTextField(element) && !element.readOnly && !element.closest('.keyboard');

/** False if the element is no such field. */
export function openEntry(element: Element): boolean {
  if (element instanceof HTMLSelectElement) openOptions(element);
  else if (needsKeyboard(element)) openKeyboard(element);
  else return false;
  return true;
}
