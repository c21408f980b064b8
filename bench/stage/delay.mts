// From mouth to ear, through the stage and directly. The calls take turns in the same browsers.
import assert from 'node:assert/strict';
import { print } from '../../bench/lib/run.mjs';
import { sleep } from '../../tests/e2e/lib/cluster.mjs';
import { blockUdp } from '../../tests/e2e/stage/machines.mjs';
import { pairsOf } from '../../tests/e2e/stage/observer.mjs';
import { callDirectly } from './direct.mjs';
import { chooseCases, median, printSpread, type Settings } from './figures.mjs';
import { type Rig, type Sources, withRig } from './rig.mjs';
import { Show } from './show.mjs';
import { earOf, mouthOf } from './sound.mjs';
import { AMPLITUDE, PITCHES_HZ } from './tones.mjs';

interface Line {
  loss: number;
  jitterMs: number;
  blocksUdp?: boolean;
}

const LINES: Record<string, Line> = {
  loss0: { loss: 0, jitterMs: 0 },
  loss1: { loss: 0.01, jitterMs: 20 },
  loss3: { loss: 0.03, jitterMs: 20 },
  tcp: { loss: 0.01, jitterMs: 20, blocksUdp: true },
};
const SOURCES: Sources = { voice: 'mouth', hasNoise: false };
const SEATS = [0, 1];
/** It is no multiple of a packet's length, so the tones begin anywhere in their packets. */
const PERIOD_MS = 1003;
const TONE_MS = 120;
/** Jitter buffers adapt meanwhile. */
const SETTLE_S = 6;

/** The two people take turns, because browsers suppress a voice that looks like an echo. */
function sampleAt(channel: number, ms: number): number {
  const seat = SEATS.find((one) => mouthOf(one) === channel) ?? 0;
  if ((ms + (seat * PERIOD_MS) / 2) % PERIOD_MS >= TONE_MS) return 0;
  return AMPLITUDE * Math.sin((2 * Math.PI * PITCHES_HZ[seat] * ms) / 1000);
}

/** The delay of each tone, in both directions. It is infinite for a tone that was not heard. */
async function measureTones({ sound }: Rig, seconds: number): Promise<number[]> {
  const player = sound.play(SETTLE_S + seconds + 2, SEATS.map(mouthOf), sampleAt);
  await sleep(1000 * SETTLE_S);
  const tape = await sound.record();
  await sleep(1000 * seconds + PERIOD_MS);
  tape.stop();
  player.kill();
  return SEATS.flatMap((seat) => {
    const starts = (channel: number) =>
      tape.spans(channel, PITCHES_HZ[seat], TONE_MS).map(({ fromMs }) => fromMs);
    const heard = starts(earOf(1 - seat));
    const whole = starts(mouthOf(seat)).slice(1);
    return whole
      .filter((atMs) => atMs + PERIOD_MS < tape.endMs)
      .map((atMs) => (heard.find((ms) => ms > atMs && ms < atMs + PERIOD_MS) ?? Infinity) - atMs);
  });
}

async function throughStage(rig: Rig, line: Line, seconds: number): Promise<number[]> {
  const show = await Show.open(rig, SOURCES);
  const speaker = await show.putOnAir(rig.seats[1]);
  const delays = await measureTones(rig, seconds);
  const [{ remote }] = await pairsOf(speaker.page);
  assert.equal(remote.protocol, line.blocksUdp ? 'tcp' : 'udp');
  await show.close();
  return delays;
}

async function directly(rig: Rig, seconds: number): Promise<number[]> {
  const pages = await Promise.all(rig.seats.map((seat) => seat.newPage(SOURCES)));
  for (const page of pages) await page.goto(`${rig.cluster.nodes[0].http}/healthz`);
  await callDirectly(pages[0], pages[1]);
  const delays = await measureTones(rig, seconds);
  for (const page of pages) await page.context().close();
  return delays;
}

function printCalls(name: string, calls: number[][]): void {
  const lost = calls.flat().filter((ms) => ms === Infinity).length;
  const medians = calls.map((call) => median(call).toFixed(0));
  printSpread(`delay_${name}`, calls.flat(), 'ms');
  console.log(`# each call's median: ${medians.join(' ')}; tones that were not heard: ${lost}`);
}

async function measureLine(rig: Rig, name: string, line: Line, settings: Settings): Promise<void> {
  const { seconds = 15, rounds = 4 } = settings;
  const stage: number[][] = [];
  const direct: number[][] = [];
  const calls = [async () => stage.push(await throughStage(rig, line, seconds))];
  // Two browsers can't call each other directly over TCP.
  if (line.blocksUdp) blockUdp(rig.seats[1].machine);
  else calls.push(async () => direct.push(await directly(rig, seconds)));
  for (const { link } of rig.seats) link.lose(line.loss);
  for (let round = 0; round < rounds; round++) {
    for (const call of calls) await call();
    calls.reverse();
  }
  printCalls(`${name}_stage`, stage);
  if (line.blocksUdp) return;
  printCalls(`${name}_direct`, direct);
  print(`delay_${name}_added`, median(stage.flat()) - median(direct.flat()), 'ms');
}

export async function measureDelay(settings: Settings): Promise<void> {
  for (const [name, line] of chooseCases(LINES, settings)) {
    const { jitterMs } = line;
    await withRig({ people: 2, jitterMs }, (rig) => measureLine(rig, name, line, settings));
  }
}
