// The names of tiers, as responses about their channels have given them.
import { signal } from '@preact/signals';

export const TIERS = [1, 2, 3];

/** By channel. A tier without a name has ''. */
export const tierNames = signal<ReadonlyMap<string, string[]>>(new Map());

export function noteTierNames(channel: string, names: string[]): void {
  if (tierNames.peek().get(channel)?.join('\n') === names.join('\n')) return;
  tierNames.value = new Map(tierNames.peek()).set(channel, names);
}

/** A channel's public settings have them, so its pages need no request of their own. */
export function noteTierSettings(channel: string, settings: Record<string, string | boolean> = {}) {
  const names = TIERS.map((tier) => String(settings[`tier${tier}_name`] ?? ''));
  noteTierNames(channel, names);
}
