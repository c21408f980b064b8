// Plays a simulated stream with the page's controller.
import { load } from '../load.mjs';
import { LADDER, TROUBLE } from './lines.mjs';
import { HlsSender, InstantSender, TICK } from './senders.mjs';

const { BEGINNING, control } = await load('player/control/controller.ts');

const SECONDS = TROUBLE.to + 50;
const STOPS_BELOW_S = 0.03;
const STARTS_FROM_S = 0.2;

/** Returns a sample for each tick from the first picture on. */
export function watch(line, { preference = 'lowest', keepsSpeed = false, chosen } = {}) {
  const isInstant = preference === 'lowest';
  const sender = isInstant ? new InstantSender(line) : new HlsSender(line);
  const samples = [];
  let [state, buffer, end, plays] = [BEGINNING, 0, 0, false];
  for (let tick = 0; tick < SECONDS / TICK; tick++) {
    const now = tick * TICK;
    const { mode, arrivals, transfers, loading, parts, queue } = sender.observe(now);
    for (const arrival of arrivals) {
      buffer += Math.max(0, arrival.end - Math.max(end, arrival.start));
      end = Math.max(end, arrival.end);
    }
    const hasStopped = plays && buffer < STOPS_BELOW_S;
    plays = plays ? !hasStopped : buffer >= STARTS_FROM_S;
    const { ladder } = now < line.early?.until ? line.early : line;
    state = control(state, {
      now,
      mode,
      arrivals,
      transfers,
      loading,
      parts,
      queue,
      buffer,
      hasStopped,
      ladder: isInstant ? ladder : ladder.slice(0, -1),
      chosen,
      preference,
      keepsSpeed,
      hasInstant: true,
    });
    const { decision } = state;
    sender.apply(decision);
    if (plays) buffer = Math.max(0, buffer - decision.skip - decision.speed * TICK);
    if (!plays && samples.length === 0) continue;
    const delay = line.joinsAt + now + TICK - (end - buffer);
    samples.push({ now, plays, hasStopped, loading, delay, buffer, decision });
  }
  return samples;
}

const count = (samples, test) => samples.filter(test).length;
const mean = (samples, value) => samples.reduce((sum, s) => sum + value(s), 0) / samples.length;

/** `delayMax` is the delay that counts as recovered. */
export function figures(line, samples, delayMax) {
  const troubled = samples.filter(({ now }) => now >= line.from && now < TROUBLE.to);
  const rateOf = ({ loading }) => LADDER.find(({ name }) => name === loading).bitRate;
  const possible = ({ now }) => LADDER.find((q) => q.bitRate <= line.rate(now)) ?? LADDER[0];
  const changes = (value) =>
    count(troubled, (s, i) => i > 0 && value(s) !== value(troubled[i - 1]));
  const lastBad = samples.findLast((s) => s.loading !== LADDER[0].name || s.delay > delayMax);
  const slides = samples.filter(({ now }) => now >= line.slides?.from && now < line.slides?.to);
  return {
    blurred: TICK * count(slides, ({ loading }) => loading !== LADDER[0].name),
    delay: Math.max(...troubled.map(({ delay }) => delay)),
    stalled: TICK * count(samples, ({ now, plays }) => now >= line.from && !plays),
    lateStops: count(troubled, ({ now, hasStopped }) => hasStopped && now > line.from + 30),
    unused: 1 - mean(troubled, rateOf) / mean(troubled, (s) => possible(s).bitRate),
    switches: changes(({ loading }) => loading),
    speeds: changes(({ decision }) => decision.speed),
    recovery: Math.max(0, (lastBad?.now ?? 0) - TROUBLE.to),
  };
}
