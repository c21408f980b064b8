// What other screens know about the studio, without loading it.
import { signal } from '@preact/signals';

/** The channel for which this page has opened its devices. */
export const studioChannel = signal<string | undefined>(undefined);
/** The channel whose studio is on the screen. */
export const shownChannel = signal<string | undefined>(undefined);
/** The channel on whose stage this page talks as the host. */
export const talkChannel = signal<string | undefined>(undefined);
/** The channel whose stage is on the screen. */
export const shownStage = signal<string | undefined>(undefined);

export type Phase = 'off' | 'connecting' | 'live' | 'reconnecting' | 'ending';
export const phase = signal<Phase>('off');
