// What the controller must reach on each kind of line, in simulated seconds and counts.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { lineOf } from './lines.mjs';
import { figures, watch } from './viewer.mjs';

const UNDISTURBED = { stalled: 0, switches: 0, recovery: 0 };
const ADAPTS = { stalled: 2.5, lateStops: 0, switches: 4, recovery: 30 };

const INSTANT = {
  calm: { ...UNDISTURBED, speeds: 4 },
  far: UNDISTURBED,
  jitter: { stalled: 1, switches: 0, recovery: 0 },
  fall: ADAPTS,
  slow_start: { ...ADAPTS, stalled: 4 },
  // The first pause looks like a fall.
  pauses: { stalled: 4, lateStops: 0, switches: 4, recovery: 30 },
  mobile: { stalled: 8, unused: 0.5, switches: 16, recovery: 30 },
  trickle: { lateStops: 0, recovery: 30 },
};

const PLAYERS = {
  'instant mode': { options: {}, delayMax: 1, limits: INSTANT },
  'instant mode at a fixed speed': {
    options: { keepsSpeed: true },
    delayMax: 1.6,
    limits: {
      calm: { ...UNDISTURBED, speeds: 0 },
      fall: { stalled: 3, recovery: 30, speeds: 0 },
      pauses: { stalled: 4, recovery: 30, speeds: 0 },
      mobile: { ...INSTANT.mobile, speeds: 0 },
    },
  },
  'LL-HLS': {
    options: { preference: 'normal' },
    delayMax: 2,
    limits: {
      calm: UNDISTURBED,
      far: { stalled: 0.5, lateStops: 0 },
      fall: ADAPTS,
      slow_start: INSTANT.slow_start,
      pauses: { stalled: 4, lateStops: 0, recovery: 30 },
      mobile: INSTANT.mobile,
    },
  },
  'the smoothest playback': {
    options: { preference: 'smoothest' },
    delayMax: 6,
    limits: { fall: { ...ADAPTS, stalled: 0.5 }, jitter: { stalled: 0 } },
  },
};

function excesses({ options, delayMax, limits }, kind, seed) {
  const line = lineOf(kind, seed);
  const seen = figures(line, watch(line, options), delayMax);
  return Object.entries(limits[kind])
    .filter(([figure, most]) => !(seen[figure] <= most))
    .map(
      ([figure, most]) => `seed ${seed}: ${figure} is ${seen[figure].toFixed(2)}, above ${most}`,
    );
}

/** Declares a test for each player and kind, with that many lines. */
export function testLines(count) {
  const seeds = Array.from({ length: count }, (_, i) => i + 1);
  for (const [name, player] of Object.entries(PLAYERS)) {
    for (const kind of Object.keys(player.limits)) {
      test(`${name}: ${kind}`, () => {
        assert.equal(seeds.flatMap((seed) => excesses(player, kind, seed)).join('\n'), '');
      });
    }
  }
}
