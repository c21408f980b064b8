// What a site can be for, and the settings that follow.
import type { FirstSteps, Site } from '../net/api';

export type Purpose = NonNullable<FirstSteps['purpose']>;

export interface Preset {
  isPrivate: boolean;
  signup: Site['signup'];
  streamers: Site['streamers'];
}

const PRESETS: Record<Purpose, Preset> = {
  community: { isPrivate: false, signup: 'open', streamers: 'everyone' },
  streamer: { isPrivate: false, signup: 'open', streamers: 'chosen' },
  school: { isPrivate: true, signup: 'invitation', streamers: 'chosen' },
};

export const PURPOSES = Object.keys(PRESETS) as Purpose[];

/** A site that is configured to take its users from a log-in service keeps doing so. */
export function presetOf(purpose: Purpose, configured: Site['signup']): Preset {
  const preset = PRESETS[purpose];
  return configured === 'provider' ? { ...preset, signup: configured } : preset;
}
