// Whether single letters steer the player. Speech input and some screen readers type them unasked.
import { recall, remember } from '../app/store';

let isOn: boolean | undefined;

export function hasLetterKeys(): boolean {
  return (isOn ??= recall('letterKeys') !== 'false');
}

export function toggleLetterKeys(): void {
  isOn = !hasLetterKeys();
  remember('letterKeys', isOn ? null : 'false');
}
