// Seeded lines. `rate(t)` is in bit/s, and every line is fast and calm from TROUBLE.to on.
export const LADDER = [
  { name: 'source', bitRate: 4_000_000 },
  { name: '480p', bitRate: 1_400_000 },
  { name: '360p', bitRate: 700_000 },
  { name: '160p', bitRate: 280_000 },
  { name: 'audio', bitRate: 100_000 },
];
export const TROUBLE = { from: 10, to: 70 };
const BEST = LADDER[0].bitRate;

function generator(seed) {
  let state = Math.imul(seed, 0x9e3779b1) | 1;
  return (least, most) => {
    state ^= state << 13;
    state ^= state >>> 17;
    state ^= state << 5;
    return least + ((most - least) * (state >>> 0)) / 2 ** 32;
  };
}

const constant = (value) => () => value;

/** Each returns what differs from a fast line. */
export const KINDS = {
  calm: () => ({}),
  fall: (between) => ({ during: constant(BEST * between(0.25, 0.7)) }),
  slow_start: (between) => ({ from: 0, during: constant(BEST * between(0.15, 0.7)) }),
  trickle: (between) => ({ during: constant(between(150_000, 220_000)) }),
  far: (between) => ({ roundTrip: between(0.4, 0.7) }),
  pauses(between, fast) {
    const [pause, period] = [between(1, 3.5), between(8, 12)];
    return { pause, during: (t) => (t % period < pause ? 0 : fast) };
  },
  jitter(between, fast) {
    const holds = Array.from({ length: TROUBLE.to }, () => between(-0.5, 0.25));
    return { during: (t) => (t % 1 < holds[Math.floor(t)] ? 0 : fast) };
  },
  mobile(between) {
    let rate = between(1e6, 6e6);
    const wander = () => (rate = Math.min(6e6, Math.max(4e5, rate * 2 ** between(-0.6, 0.6))));
    const rates = Array.from({ length: TROUBLE.to }, wander);
    return { during: (t) => rates[Math.floor(t)] };
  },
};

export function lineOf(kind, seed) {
  const between = generator(seed);
  const fast = BEST * between(3, 10);
  const line = {
    from: TROUBLE.from + between(0, 2),
    during: constant(fast),
    roundTrip: between(0.01, 0.08),
    queueBytes: between(40_000, 160_000), // what a sender can't take back
    joinsAt: between(20, 22), // the stream's time
    ...KINDS[kind](between, fast),
  };
  const rate = (t) => (t >= line.from && t < TROUBLE.to ? line.during(t - line.from) : fast);
  return { ...line, rate };
}
