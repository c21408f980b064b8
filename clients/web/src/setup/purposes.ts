// What a site can be for, and the settings that follow.
import type { FirstSteps, Site } from '../net/api';

type StoredPurpose = NonNullable<FirstSteps['purpose']>;
export type Purpose = StoredPurpose | 'organisation';

export interface Preset {
  /** Selects the first steps. */
  purpose: StoredPurpose;
  isPrivate: boolean;
  signup: Site['signup'];
  streamers: Site['streamers'];
}

const PRESETS: Record<Purpose, Preset> = {
  community: { purpose: 'community', isPrivate: false, signup: 'open', streamers: 'everyone' },
  streamer: { purpose: 'streamer', isPrivate: false, signup: 'open', streamers: 'chosen' },
  organisation: { purpose: 'streamer', isPrivate: false, signup: 'open', streamers: 'chosen' },
  school: { purpose: 'school', isPrivate: true, signup: 'invitation', streamers: 'chosen' },
};

export const PURPOSES = Object.keys(PRESETS) as Purpose[];

/** A site that is configured to take its users from a log-in service keeps doing so. */
export function presetOf(purpose: Purpose, configured: Site['signup']): Preset {
  const preset = PRESETS[purpose];
  return configured === 'provider' ? { ...preset, signup: configured } : preset;
}
