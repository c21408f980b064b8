// Asks the browser for a device, and names the reason for a refusal.
import { Problem, problemOf } from '../problem';
import { FRAME_RATE } from './scene';
import { CHANNELS } from './sound_block';

export type Kind = 'camera' | 'microphone' | 'screen';

interface WithPolicy {
  featurePolicy?: { allowsFeature(name: string): boolean };
}

const REASONS: Record<string, string> = {
  NotAllowedError: 'denied',
  SecurityError: 'denied',
  NotFoundError: 'missing',
  OverconstrainedError: 'missing',
};

/** Browsers filter audio for calls by default. That makes it mono, and fades held notes. */
export const UNFILTERED = {
  echoCancellation: false,
  noiseSuppression: false,
  autoGainControl: false,
  voiceIsolation: false,
  channelCount: CHANNELS,
};

/** The system's audio includes what this page plays, such as the voices of a stage. */
const SCREEN_AUDIO = { ...UNFILTERED, restrictOwnAudio: true };

function request(kind: Kind, lines: number, which: MediaTrackConstraints): Promise<MediaStream> {
  const { mediaDevices } = navigator;
  const video = { width: (lines * 16) / 9, height: lines, frameRate: FRAME_RATE, ...which };
  if (kind === 'screen') return mediaDevices.getDisplayMedia({ video, audio: SCREEN_AUDIO });
  return mediaDevices.getUserMedia(kind === 'camera' ? { video } : { audio: which });
}

/** Throws a Problem. */
export async function openDevice(
  kind: Kind,
  lines: number,
  which: MediaTrackConstraints,
): Promise<MediaStream> {
  const feature = kind === 'screen' ? 'display-capture' : kind;
  if ((document as WithPolicy).featurePolicy?.allowsFeature(feature) === false) {
    throw new Problem('policy');
  }
  try {
    return await request(kind, lines, which);
  } catch (error) {
    const reason = kind === 'screen' ? 'denied' : REASONS[(error as Error).name];
    throw reason ? new Problem(`${kind}_${reason}`) : problemOf(error, 'device_busy');
  }
}
