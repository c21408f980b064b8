// When the arrow keys move the focus.
//
//   off       the arrows scroll, and are the player's shortcuts
//   guessed   an arrow was pressed on the home screen: Up and Down scroll, and the focus follows
//   on        TV mode, a browser with spatial navigation, or a guess that has been confirmed
//
// A pointer or a key that remote controls lack ends a guess, also a confirmed one.
import { computed, signal } from '@preact/signals';
import { isTv } from './mode';

export const guess = signal<'none' | 'guessed' | 'confirmed'>('none');
export const hasSpatialNavigation = signal(false);

export const steering = computed(() => {
  if (isTv.value || hasSpatialNavigation.value || guess.value === 'confirmed') return 'on';
  return guess.value === 'guessed' ? 'guessed' : 'off';
});

export function isPlainArrow(e: KeyboardEvent): boolean {
  const hasModifier = e.altKey || e.ctrlKey || e.metaKey || e.shiftKey;
  return /^Arrow/.test(e.key) && !hasModifier && !e.isComposing;
}
