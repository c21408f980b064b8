// From the host's request to admit a speaker until each of the two hears the other.
import assert from 'node:assert/strict';
import { sleep } from '../../tests/e2e/lib/cluster.mjs';
import { chooseCases, Figures, type Settings } from './figures.mjs';
import { knockWithFirefox } from './firefox.mjs';
import { type Rig, withRig } from './rig.mjs';
import { Show } from './show.mjs';
import { earOf } from './sound.mjs';

/** Makes a speaker wait, and returns the id. */
type Knock = (rig: Rig, show: Show) => Promise<number>;

const BROWSERS: Record<string, Knock> = {
  chromium: async (rig, show) => (await show.knock(rig.seats[1])).id,
  firefox: (rig, show) => knockWithFirefox(rig, rig.seats[1], show),
};
const SETTLE_MS = 1000;
const LISTEN_MS = 4000;

export function measureAdmission(settings: Settings): Promise<void> {
  const { rounds = 5 } = settings;
  return withRig({ people: 2 }, async (rig) => {
    const [host, speaker] = rig.seats;
    const figures = new Figures();
    for (const [name, knock] of chooseCases(BROWSERS, settings)) {
      for (let round = 0; round < rounds; round++) {
        const show = await Show.open(rig, { voice: 'constant', hasNoise: false });
        const id = await knock(rig, show);
        const tape = await rig.sound.record();
        await sleep(SETTLE_MS);
        const admittedMs = Date.now();
        await show.setState(id, 'backstage');
        await sleep(LISTEN_MS);
        tape.stop();
        const firstMs = (listener: number, hz: number) => {
          const heardMs = tape.spans(earOf(listener), hz)[0]?.fromMs ?? Infinity;
          assert.ok(heardMs > admittedMs, 'the talk has begun before the admission');
          return heardMs - admittedMs;
        };
        figures.add(`admission_${name}_is_heard`, firstMs(host.number, speaker.hz), 'ms');
        figures.add(`admission_${name}_hears`, firstMs(speaker.number, host.hz), 'ms');
        await show.close();
      }
    }
    figures.print();
  });
}
