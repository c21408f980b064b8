// Video of constant quality needs its full bitrate only in motion, and a twentieth of it for
// slides. The share that arrives in one quality predicts what the others need.
import { arrivingBitRate, type Timing } from './timing';
import { SOUND, type Input, type Quality } from './types';

const SOURCE = 'source';
const STEP_S = 1;
const FORGOTTEN_S = 20;
const STILL_BELOW = 0.75;
const SLIDES_BELOW = 0.5;
const JUMP_S = 6; // until a jump has shown its full bitrate
const JUMP_FACTOR = 20;
const USUAL_SOURCE_BIT_RATE = 6_000_000;

export interface Motion {
  /** Of the full bitrate, from 0 to 1. It rises at once, and falls slowly. */
  share: number;
  at: number;
  /** When the source last showed slides, and its bitrate then. */
  slides?: { at: number; bitRate: number };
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
  const showsSlides = loading === SOURCE && share < SLIDES_BELOW;
  const bitRate = Math.max(arriving, current.average ?? 0);
  const earlier = before.slides && now - before.slides.at < JUMP_S ? before.slides : undefined;
  return { share, at: now, slides: showsSlides ? { at: now, bitRate } : earlier };
}

/** The average shows a source that keeps its bitrate during slides. */
export function neededBitRate({ bitRate, average = bitRate }: Quality, { share }: Motion): number {
  return Math.max(average, share * bitRate);
}

export function mayJump(quality: Quality, motion: Motion): boolean {
  return neededBitRate(quality, motion) < STILL_BELOW * possibleBitRate(quality, motion);
}

/** The playlist does not know the full bitrate of a source that has shown only slides. */
export function possibleBitRate({ name, bitRate }: Quality, { slides }: Motion): number {
  if (name !== SOURCE || !slides) return bitRate;
  return Math.max(bitRate, Math.min(USUAL_SOURCE_BIT_RATE, JUMP_FACTOR * slides.bitRate));
}
