// Four people talk, first without a limit, and then with one speaker's link at 300 kbit/s.
import { sleep } from '../../tests/e2e/lib/cluster.mjs';
import { pairsOf } from '../../tests/e2e/stage/observer.mjs';
import { Figures, type Settings, watchLoad } from './figures.mjs';
import { type Rig, withRig } from './rig.mjs';
import { type Participant, Show } from './show.mjs';
import { earOf } from './sound.mjs';
import { lengthOf } from './tones.mjs';

const THIN_KBIT = 300;
const THIN_SEAT = 3;
/** Congestion control finds the line's rate meanwhile. */
const SETTLE_MS = 15_000;

type Counters = Record<string, number>;

interface Received {
  id: string;
  peer: number;
  audio: Counters;
  video: Counters;
}

function groupOf(from: number, to: number): string {
  if (from === THIN_SEAT) return 'from_thin';
  if (to === THIN_SEAT) return 'to_thin';
  return to === 0 ? 'to_host' : 'among_others';
}

function addStatistics(figures: Figures, name: string, before: Received, after: Received): void {
  const audio = (counter: string) => after.audio[counter] - before.audio[counter];
  const video = (counter: string) => after.video[counter] - before.video[counter];
  const seconds = audio('timestamp') / 1000;
  const concealed = audio('concealedSamples') / audio('totalSamplesReceived');
  const bufferS = audio('jitterBufferDelay') / audio('jitterBufferEmittedCount');
  figures.add(`${name}_concealed`, 100 * concealed, '%', 1);
  figures.add(`${name}_jitter_buffer`, 1000 * bufferS, 'ms');
  figures.add(`${name}_video`, (8 * video('bytesReceived')) / 1000 / seconds, 'kbit/s');
  figures.add(`${name}_frames`, video('framesDecoded') / seconds, 'fps');
}

async function listen(rig: Rig, show: Show, seconds: number, figures: Figures, prefix: string) {
  const readAll = () =>
    Promise.all(show.people.map(({ page }: Participant) => pairsOf(page) as Promise<Received[]>));
  await sleep(SETTLE_MS);
  const before = await readAll();
  const tape = await rig.sound.record();
  const printLoad = watchLoad(prefix);
  await sleep(1000 * seconds);
  printLoad();
  tape.stop();
  const after = await readAll();
  for (const [to, listener] of show.people.entries()) {
    for (const [from, { id, seat }] of show.people.entries()) {
      if (from === to) continue;
      const name = `${prefix}_${groupOf(from, to)}`;
      const audibleMs = lengthOf(tape.spans(earOf(listener.seat.number), seat.hz));
      figures.add(`${name}_audible`, (100 * audibleMs) / tape.lengthMs, '%', 1);
      const last = after[to].find(({ peer }) => peer === id);
      const first = before[to].find((pair) => pair.id === last?.id);
      if (first && last) addStatistics(figures, name, first, last);
      else console.log(`# ${name}: the pair from seat ${from} to seat ${to} was interrupted`);
    }
  }
}

export function measureThin({ seconds = 30, rounds = 1 }: Settings): Promise<void> {
  return withRig({ people: 4 }, async (rig) => {
    const figures = new Figures();
    for (let round = 0; round < rounds; round++) {
      const show = await Show.openFull(rig, { voice: 'constant', hasNoise: true });
      await listen(rig, show, seconds, figures, 'unlimited');
      const widen = rig.seats[THIN_SEAT].link.limit(THIN_KBIT);
      await listen(rig, show, seconds, figures, 'thin');
      widen();
      await show.close();
    }
    figures.print();
  });
}
