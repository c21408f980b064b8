// What the embed screen shows, as far as the messages depend on it.
import { signal } from '@preact/signals';

export interface Shown {
  channel: string;
  /** The video, or the broadcast that a clip is from. */
  broadcast?: string;
  clip?: string;
  /** Of a recording or a clip. It is known before the player is loaded. */
  durationMs?: number;
}

/** undefined: the frame is loading, or the viewer is refused. */
export const shown = signal<Shown | undefined>(undefined);
/** undefined: it is not known yet, or this is no channel's frame. */
export const isChannelLive = signal<boolean | undefined>(undefined);
