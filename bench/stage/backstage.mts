// What a recording has of a speaker who is backstage, and of one who is moved there.
import { print } from '../../bench/lib/run.mjs';
import { sleep } from '../../tests/e2e/lib/cluster.mjs';
import type { Settings } from './figures.mjs';
import { audioOf } from './recording.mjs';
import { withRig } from './rig.mjs';
import { Show } from './show.mjs';
import { earOf } from './sound.mjs';
import { AMPLITUDE, lengthOf, levelsOf, SAMPLES_PER_MS, spansOf } from './tones.mjs';

const AFTER_MOVE_MS = 3000;
/** The start and the end of another tone have all pitches, but only for a moment. */
const SYLLABLE_MS = 200;

/** The highest level that the tone keeps for a syllable, against that of a speaker on air. */
function loudestDb(samples: Float32Array, hz: number): number {
  const levels = levelsOf(samples, hz);
  let loudest = 0;
  for (let ms = 0; ms + SYLLABLE_MS <= levels.length; ms++) {
    loudest = Math.max(loudest, Math.min(...levels.subarray(ms, ms + SYLLABLE_MS)));
  }
  return 20 * Math.log10(loudest / AMPLITUDE);
}

export function measureBackstage({ seconds = 10 }: Settings): Promise<void> {
  return withRig({ people: 3 }, async (rig) => {
    const [host, shown, hidden] = rig.seats;
    const show = await Show.open(rig, { voice: 'constant', hasNoise: false });
    const moved = await show.putOnAir(shown);
    const { id } = await show.knock(hidden);
    await show.startBroadcast();
    const tape = await rig.sound.record();
    await show.setState(id, 'backstage');
    await sleep(1000 * seconds);
    tape.stop();
    const movedMs = Date.now();
    await show.setState(moved.id, 'backstage');
    await sleep(AFTER_MOVE_MS);
    // The time of the click on the button is the end of the recording.
    await show.host.page.evaluate('addEventListener("click", () => (window.endMs = Date.now()))');
    const url = await show.endBroadcast();
    const endMs = (await show.host.page.evaluate('endMs')) as number;
    await show.close();
    const { samples } = await audioOf(url);
    const onAir = spansOf(samples, shown.hz);
    const movedAtMs = samples.length / SAMPLES_PER_MS - (endMs - movedMs);
    const heardMs = (listener: number) => lengthOf(tape.spans(earOf(listener), hidden.hz));
    print('backstage_level_in_recording', loudestDb(samples, hidden.hz), 'dB');
    print('backstage_level_of_speaker_on_air', loudestDb(samples, shown.hz), 'dB');
    print('backstage_speaker_on_air_audible', (100 * lengthOf(onAir)) / movedAtMs, '%');
    print('backstage_recorded_after_move', (onAir.at(-1)?.toMs ?? NaN) - movedAtMs, 'ms');
    print('backstage_heard_by_host', heardMs(host.number), 'ms');
    print('backstage_heard_on_air', heardMs(shown.number), 'ms');
  });
}
