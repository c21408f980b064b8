// What the controller gets and returns. Times are in seconds, and rates in bit/s.

export type Mode = 'instant' | 'hls';

/** The viewer's choice of delay. */
export type Preference = 'lowest' | 'normal' | 'smoothest';

/** The rendition without a picture. */
export const SOUND = 'audio';
export const SOURCE = 'source';

export interface Quality {
  name: string;
  /** In motion. */
  bitRate: number;
  /** Of the broadcast so far, and at most `bitRate`. None: the bitrate is constant. */
  average?: number;
  /** The playlist has raised its peak to that of the next quality, so it may be much lower. */
  isPeakRaised?: boolean;
}

/** A picture of instant mode, or a part or segment of LL-HLS. */
export interface Arrival {
  at: number;
  /** The stream's time that has been loaded with it. */
  end: number;
  bytes: number;
  /** Changes when `end` can't be compared with earlier ones, as after an encoder's restart. */
  timeline: number;
}

/** Data that came as fast as the line allows: a probe, or a response of LL-HLS. */
export interface Transfer {
  bytes: number;
  seconds: number;
  /** Until the first byte of a response. */
  wait?: number;
}

/** What a playlist says. */
export interface PartTimes {
  part: number;
  holdBack: number;
  isAtRelay: boolean;
}

/** What the player has seen since the last decision. */
export interface Observation {
  mode: Mode;
  arrivals: Arrival[];
  transfers: Transfer[];
  /** The quality that arrives now. */
  loading: string | undefined;
  /** Loaded and not yet played. */
  buffer: number;
  /** The buffer has run empty since the last decision. */
  hasStopped: boolean;
  /** How long an answer has just waited in the line's queue. None: the sender answers nothing. */
  queue?: number;
  /** Only of LL-HLS. */
  parts?: PartTimes;
}

export interface Conditions {
  /** By falling bit rate. */
  ladder: Quality[];
  /** A quality that the viewer has chosen, and the stream has. */
  chosen?: string;
  preference: Preference;
  /** The stream and the browser allow instant mode. */
  hasInstant: boolean;
  /** A change of speed interrupts playback in this browser. */
  keepsSpeed: boolean;
}

export interface Input extends Observation, Conditions {
  now: number;
  /** The connection of instant mode has failed since the last decision. */
  hasInstantFailed: boolean;
}

export interface Decision {
  mode: Mode;
  quality: string | undefined;
  /** The old quality can't be loaded up to its next key frame in time. */
  isUrgent: boolean;
  /** From the newest video that a faultless line would have delivered. */
  distance: number;
  speed: number;
  /** How much of the buffer to leave out now. */
  skip: number;
  /** The size of a probe to ask for now, or 0. */
  probeBytes: number;
  /** Video is late, and `queue` must show whether the line is the cause. */
  pings: boolean;
  /** The round trip is too long for a request for each part. */
  loadsSegments: boolean;
}
