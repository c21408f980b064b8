// Video of constant quality needs its full bitrate only in motion, and a twentieth of it for
// slides. The share that arrives in one quality predicts what the others need.
import { arrivingBitRate, medianBitRate, type Timing } from './timing';
import { SOUND, SOURCE, type Input, type Quality } from './types';

const STEP_S = 1;
const FORGOTTEN_S = 20;
const STILL_BELOW = 0.75;
const SLIDES_BELOW = 0.5;
const SLIDES_MEDIAN_MAX = 350_000; // between keyframes, slides have only audio and headers
const JUMP_S = 6; // until a jump has shown its full bitrate
const JUMP_FACTOR = 20;
const USUAL_SOURCE_BIT_RATE = 6_000_000;

export interface Motion {
  /** Of the full bitrate, from 0 to 1. It rises at once, and falls slowly. */
  share: number;
  at: number;
  /** When the source last showed slides, and its bitrate then. */
  slides?: { at: number; bitRate: number };
  /** The source's bitrate when it was last loaded, unless it had just shown slides. */
  steadyBitRate?: number;
}

export const UNKNOWN_MOTION: Motion = { share: 0, at: -Infinity };

export function nextMotion(before: Motion, timing: Timing, input: Input): Motion {
  const { now, ladder, loading } = input;
  if (now - before.at < STEP_S) return before;
  const current = ladder.find(({ name }) => name === loading);
  const arriving = arrivingBitRate(timing);
  if (!current || arriving === 0) return before;
  const seen = loading === SOUND ? 0 : Math.min(1, arriving / current.bitRate);
  const share = Math.max(seen, before.share - (now - before.at) / FORGOTTEN_S);
  const earlier = before.slides && now - before.slides.at < JUMP_S ? before.slides : undefined;
  if (loading !== SOURCE) return { ...before, share, at: now, slides: earlier };
  const showsSlides = share < SLIDES_BELOW && medianBitRate(timing) < SLIDES_MEDIAN_MAX;
  const bitRate = Math.max(arriving, current.average ?? 0);
  const slides = showsSlides ? { at: now, bitRate } : earlier;
  // Right after a switch down, the share is 1, and a jump has not shown its full bitrate yet.
  const isSteady = !slides && (share < STILL_BELOW || before.steadyBitRate !== undefined);
  return { share, at: now, slides, steadyBitRate: isSteady ? bitRate : undefined };
}

function fullBitRate({ bitRate, isPeakRaised }: Quality, { steadyBitRate }: Motion): number {
  return isPeakRaised ? (steadyBitRate ?? bitRate) : bitRate;
}

/** The average shows a source that keeps its bitrate during slides. */
export function neededBitRate(quality: Quality, motion: Motion): number {
  const { bitRate, average = bitRate } = quality;
  return Math.max(average, Math.min(motion.share * bitRate, fullBitRate(quality, motion)));
}

export function mayJump(quality: Quality, motion: Motion): boolean {
  return neededBitRate(quality, motion) < STILL_BELOW * possibleBitRate(quality, motion);
}

/** The playlist does not know the full bitrate of a source that has shown only slides. */
export function possibleBitRate(quality: Quality, motion: Motion): number {
  const { slides } = motion;
  if (quality.name !== SOURCE || !slides) return fullBitRate(quality, motion);
  return Math.max(quality.bitRate, Math.min(USUAL_SOURCE_BIT_RATE, JUMP_FACTOR * slides.bitRate));
}
