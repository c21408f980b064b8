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

/** Slides take `share` of each quality's bitrate. The page times a response up to 20 ms late. */
function withSlides(between, from, to, isSourceConstant = false) {
  const slides = { from, to, share: 1 / between(15, 30), isSourceConstant };
  const ladder = LADDER.map((q) =>
    varies(slides, q.name) ? { ...q, average: 2 * slides.share * q.bitRate } : q,
  );
  return { slides, ladder, timerError: () => between(0, 0.02) };
}

export const varies = (slides, name) =>
  name !== 'audio' && !(name === 'source' && slides.isSourceConstant);

const slow = (between) => ({ from: 0, during: constant(BEST * between(0.25, 0.7)) });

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
  slides: (between) => withSlides(between, -Infinity, between(40, 60)),
  fall_in_slides: (between) => ({
    ...KINDS.fall(between),
    ...withSlides(between, -Infinity, Infinity, true),
  }),
  jump: (between) => ({ ...slow(between), ...withSlides(between, -Infinity, between(35, 55)) }),
  // Until the source has moved, the playlist gives it the peak of the next quality.
  first_jump(between) {
    const line = KINDS.jump(between);
    const [source, next, ...others] = line.ladder;
    const { bitRate } = next;
    const ladder = [
      { ...source, bitRate, isPeakRaised: true },
      { ...next, bitRate: 0.9 * bitRate },
      ...others,
    ];
    return { ...line, early: { ladder, until: line.slides.to + 6 } };
  },
  slides_between: (between) => ({ ...slow(between), ...withSlides(between, 15, between(55, 60)) }),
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
    ladder: LADDER,
    timerError: constant(0),
    ...KINDS[kind](between, fast),
  };
  const rate = (t) => (t >= line.from && t < TROUBLE.to ? line.during(t - line.from) : fast);
  return { ...line, rate };
}
