// How much of a backstage speaker's voice a recording has. The other speaker is the control.
import { print } from '../../bench/lib/run.mjs';
import { sleep } from '../../tests/e2e/lib/cluster.mjs';
import type { Settings } from './figures.mjs';
import { audioOf } from './recording.mjs';
import { withRig } from './rig.mjs';
import { Show } from './show.mjs';
import { earOf } from './sound.mjs';
import { lengthOf, SAMPLES_PER_MS, spansOf } from './tones.mjs';

export function measureBackstage({ seconds = 10 }: Settings): Promise<void> {
  return withRig({ people: 3 }, async (rig) => {
    const [host, onAir, hidden] = rig.seats;
    const show = await Show.open(rig, { voice: 'constant', hasNoise: false });
    await show.putOnAir(onAir);
    await show.startBroadcast();
    const { id } = await show.knock(hidden);
    const tape = await rig.sound.record();
    await show.setState(id, 'backstage');
    await sleep(1000 * seconds);
    const url = await show.endBroadcast();
    tape.stop();
    await show.close();
    const { samples } = await audioOf(url);
    const heardMs = (listener: number) => lengthOf(tape.spans(earOf(listener), hidden.hz));
    print('backstage_recording', samples.length / SAMPLES_PER_MS, 'ms');
    print('backstage_recorded_of_speaker_on_air', lengthOf(spansOf(samples, onAir.hz)), 'ms');
    print('backstage_recorded', lengthOf(spansOf(samples, hidden.hz)), 'ms');
    print('backstage_heard_by_host', heardMs(host.number), 'ms');
    print('backstage_heard_on_air', heardMs(onAir.number), 'ms');
  });
}
