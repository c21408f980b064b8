// What a server sends to one connection, besides the events of its rooms.
import type { Hint, RoomEvent } from './events.js';

export interface Refusal {
  code: string;
  message: string;
  /** Time to wait, when that is the reason. */
  retry_ms?: number;
  /** Of `banned`: the moderator's reason. */
  reason?: string;
}

export interface Joined {
  type: 'joined';
  offset: number;
  resumed: boolean;
  slow: number;
  stalled?: boolean;
  /** Not from nodes of the first version. */
  settings?: Record<string, number>;
}

export type Answer = { room?: string; nonce?: string } & (
  | RoomEvent
  | Hint
  | Joined
  | { type: 'welcome'; node: string }
  | { type: 'authed'; user: string; display_name: string }
  | { type: 'history'; more: boolean; items: RoomEvent[] }
  | { type: 'lagged'; offset: number }
  | { type: 'delivery'; stalled: boolean }
  | { type: 'ack'; nonce: string; offset: number }
  | ({ type: 'error' } & Refusal)
);

/** The same request may succeed a moment later. */
export function isPassing({ code }: Refusal): boolean {
  return ['unavailable', 'unknown_outcome', 'busy', 'too_fast'].includes(code);
}
