// Each person's audio against their video, in the recording of a full stage.
import assert from 'node:assert/strict';
import { print, range } from '../../bench/lib/run.mjs';
import { sleep } from '../../tests/e2e/lib/cluster.mjs';
import { median, printSpread, type Settings, watchLoad } from './figures.mjs';
import { audioOf, flashesOf } from './recording.mjs';
import { withRig } from './rig.mjs';
import { Show } from './show.mjs';
import { FLASH_PERIOD_MS, SAMPLES_PER_MS, spansOf } from './tones.mjs';

const LIMIT_MS = 80;
const FLASHES_PER_STRETCH = 15;
const REACH_MS = FLASH_PERIOD_MS / 2;

/** By how much each flash's tone follows it. A flash without a tone is left out. */
function offsetsOf(flashes: number[], tones: number[]): number[] {
  return flashes.flatMap((flashMs) =>
    tones.map((toneMs) => toneMs - flashMs).filter((ms) => Math.abs(ms) < REACH_MS),
  );
}

/** A flash that is missing, or has no tone, counts as outside the limit. */
function printOffsets(name: string, offsets: number[], lengthMs: number): void {
  const sent = Math.max(offsets.length, Math.floor(lengthMs / FLASH_PERIOD_MS));
  const stretches = range(Math.floor(offsets.length / FLASHES_PER_STRETCH)).map((i) =>
    median(offsets.slice(i * FLASHES_PER_STRETCH, (i + 1) * FLASHES_PER_STRETCH)),
  );
  const within = offsets.filter((ms) => Math.abs(ms) <= LIMIT_MS);
  printSpread(`${name}_audio_late`, offsets, 'ms');
  if (stretches.length > 0) printSpread(`${name}_audio_late_per_30_s`, stretches, 'ms');
  print(`${name}_within_${LIMIT_MS}_ms`, (100 * within.length) / sent, '%', 1);
  print(`${name}_missing`, sent - offsets.length, 'flashes');
}

/** Runs in the page. Only the mixer gets video at full size. Counts the other peers. */
async function sendOnlyToMixer(): Promise<number> {
  const SMALL_BPS = 150_000;
  const isSmall = (one: RTCRtpSender) => one.getParameters().encodings[0]?.maxBitrate === SMALL_BPS;
  const { observed } = window as unknown as { observed: { connections: RTCPeerConnection[] } };
  const others = observed.connections.filter((one) => one.getSenders().some(isSmall));
  for (const sender of others.flatMap((one) => one.getSenders())) await sender.replaceTrack(null);
  return others.length;
}

export function measureSync({ seconds = 1800 }: Settings): Promise<void> {
  return withRig({ people: 4 }, async (rig) => {
    const show = await Show.openFull(rig, { voice: 'flashes', hasNoise: false });
    // Four browsers with all twelve directions would saturate two cores.
    const stopped = await Promise.all(
      show.people.map(({ page }) => page.evaluate(sendOnlyToMixer)),
    );
    assert.deepEqual(stopped, [3, 2, 2, 2]);
    rig.sound.prioritize();
    await show.startBroadcast();
    const printLoad = watchLoad('sync');
    await sleep(1000 * seconds);
    printLoad();
    const url = await show.endBroadcast();
    await show.close();
    const [{ startMs, samples }, flashes] = await Promise.all([audioOf(url), flashesOf(url)]);
    for (const { number, hz } of rig.seats) {
      const tones = spansOf(samples, hz, REACH_MS).map(({ fromMs }) => startMs + fromMs);
      const name = number === 0 ? 'sync_host' : `sync_speaker${number}`;
      printOffsets(name, offsetsOf(flashes[number], tones), samples.length / SAMPLES_PER_MS);
    }
  });
}
