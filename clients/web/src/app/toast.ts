// A short message about what was just done.
import { signal } from '@preact/signals';

const SHOWN_MS = 3500;
let timer: number | undefined;

export const message = signal('');

export function toast(text: string): void {
  message.value = text;
  clearTimeout(timer);
  timer = window.setTimeout(() => {
    message.value = '';
  }, SHOWN_MS);
}
