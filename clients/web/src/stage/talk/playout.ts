// Reads from a connection's statistics how far its audio lags its video.
import type { Playout } from '../../studio/capture/lip_sync';

export type Inbound = Partial<Record<string, RTCInboundRtpStreamStats>>;

type Counter = 'jitterBufferDelay' | 'jitterBufferEmittedCount';

/** The mean time in the jitter buffer between two reports. NaN if nothing has left it. */
function bufferMs(before: Inbound, now: Inbound, kind: string): number {
  const gain = (name: Counter) => (now[kind]?.[name] ?? 0) - (before[kind]?.[name] ?? 0);
  return (1000 * gain('jitterBufferDelay')) / gain('jitterBufferEmittedCount');
}

/** Takes two successive reports by their kinds. undefined: audio or video has not flowed. */
export function playoutOf(before: Inbound, now: Inbound): Playout | undefined {
  const bufferLagMs = bufferMs(before, now, 'audio') - bufferMs(before, now, 'video');
  if (!Number.isFinite(bufferLagMs)) return undefined;
  const audioMs = now.audio?.estimatedPlayoutTimestamp;
  const videoMs = now.video?.estimatedPlayoutTimestamp;
  return { bufferLagMs, clockLagMs: audioMs && videoMs ? videoMs - audioMs : undefined };
}
