// Which arrows a field needs for itself.
import { isVertical, type Direction } from './geometry';

export type TextField = HTMLInputElement | HTMLTextAreaElement;

const TEXT_TYPES = /^(textarea|text|search|email|url|tel|password|number)$/;

export function isTextField(element: Element): element is TextField {
  return element.matches('input, textarea') && TEXT_TYPES.test((element as TextField).type);
}

/** Whether the caret can move. Up and Down always leave a field of one line. */
export function movesCaret(field: TextField, direction: Direction): boolean {
  if (isVertical(direction) && field.type !== 'textarea') return false;
  const { selectionStart: start, selectionEnd: end, value } = field;
  if (start === null || field.readOnly) return false; // addresses and numbers hide their caret
  if (field.inputMode === 'none') return false; // the on-screen keyboard edits it
  const isRtl = getComputedStyle(field).direction === 'rtl';
  const isBackward = direction === 'Up' || direction === (isRtl ? 'Right' : 'Left');
  if (!isVertical(direction)) return start !== end || start !== (isBackward ? 0 : value.length);
  return (isBackward ? value.slice(0, start) : value.slice(start)).includes('\n');
}
