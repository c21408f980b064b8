// Each person's audio against their video, in the recording of a full stage.
import assert from 'node:assert/strict';
import { print, range } from '../../bench/lib/run.mjs';
import { sleep } from '../../tests/e2e/lib/cluster.mjs';
import { FLASH_PERIOD_MS } from './devices.mjs';
import { median, printSpread, type Settings } from './figures.mjs';
import { audioOf, flashesOf } from './recording.mjs';
import { withRig } from './rig.mjs';
import { Show } from './show.mjs';
import { spansOf } from './tones.mjs';

const LIMIT_MS = 80;
const FLASHES_PER_STRETCH = 15;
const REACH_MS = FLASH_PERIOD_MS / 2;

/** By how much each flash's tone follows it. A flash without a tone is left out. */
function offsetsOf(flashes: number[], tones: number[]): number[] {
  return flashes.flatMap((flashMs) =>
    tones.map((toneMs) => toneMs - flashMs).filter((ms) => Math.abs(ms) < REACH_MS),
  );
}

function printOffsets(name: string, offsets: number[], seconds: number): void {
  assert.ok(offsets.length >= FLASHES_PER_STRETCH, `${name}: only ${offsets.length} flashes`);
  const stretches = range(Math.floor(offsets.length / FLASHES_PER_STRETCH)).map((i) =>
    median(offsets.slice(i * FLASHES_PER_STRETCH, (i + 1) * FLASHES_PER_STRETCH)),
  );
  const within = offsets.filter((ms) => Math.abs(ms) <= LIMIT_MS);
  printSpread(`${name}_audio_late`, offsets, 'ms');
  printSpread(`${name}_audio_late_per_30_s`, stretches, 'ms');
  print(`${name}_within_${LIMIT_MS}_ms`, (100 * within.length) / offsets.length, '%', 1);
  console.log(`# about ${Math.round((1000 * seconds) / FLASH_PERIOD_MS)} flashes were sent`);
}

export function measureSync({ seconds = 1800 }: Settings): Promise<void> {
  return withRig({ people: 4 }, async (rig) => {
    const show = await Show.openFull(rig, { voice: 'flashes', hasNoise: false });
    await show.startBroadcast();
    await sleep(1000 * seconds);
    const url = await show.endBroadcast();
    await show.close();
    const [{ startMs, samples }, flashes] = await Promise.all([audioOf(url), flashesOf(url)]);
    for (const { number, hz } of rig.seats) {
      const tones = spansOf(samples, hz, REACH_MS).map(({ fromMs }) => startMs + fromMs);
      const name = number === 0 ? 'sync_host' : `sync_speaker${number}`;
      printOffsets(name, offsetsOf(flashes[number], tones), seconds);
    }
  });
}
