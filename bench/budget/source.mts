// The video that all streams send.
import { availableParallelism } from 'node:os';
import { ladderCoresOfMachine } from '../../bench/lib/run.mjs';

export const LADDER = '720p 480p 360p 160p audio';
const LADDERS_MIN = 3; // that the machine must carry, or small audiences would overload it

export interface Format {
  width: number;
  height: number;
  fps: number;
  mbit: number;
  /** Of the slow viewers. Each carries one lower quality, and not the next higher one. */
  connectionsKbit: number[];
}

export interface Source extends Format {
  film: string;
}

export const FORMATS: Record<string, Format> = {
  '1080p60': {
    width: 1920,
    height: 1080,
    fps: 60,
    mbit: 6,
    connectionsKbit: [1500, 600, 2300, 4200],
  },
  '720p30': { width: 1280, height: 720, fps: 30, mbit: 3, connectionsKbit: [1500, 600, 2300] },
};

/** The plan's source, unless this machine is too slow for it. */
export function formatOfMachine(): string {
  return LADDERS_MIN * ladderCoresOfMachine() <= availableParallelism() ? '1080p60' : '720p30';
}
