// Asking another server costs it a TLS handshake, so a large audience must not do that at once.
import type { Round } from 'weir-client/net/stall';

/** So many viewers of a channel ask another server in round 0, and twice as many in each next. */
const SAMPLE = 2000;

const audiences = new Map<string, number>();

export function noteAudience(channel: string, viewers: number): void {
  audiences.set(channel, viewers);
}

/** Whether this viewer may ask in this round. */
export function isSampled(channel: string, round: Round): boolean {
  return Math.random() * (audiences.get(channel) ?? 0) < SAMPLE * 2 ** round.number;
}
