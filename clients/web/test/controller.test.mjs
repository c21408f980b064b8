import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from './load.mjs';
import { LADDER } from './sim/lines.mjs';
import { testLines } from './sim/suite.mjs';

const { BEGINNING, control } = await load('player/control/controller.ts');

testLines(2);

const INSTANT = { mode: 'instant', step: 0.04, buffer: 0.15 };
const atNode = { part: 0.5, holdBack: 1.5, isAtRelay: false };
const HLS = { mode: 'hls', step: 0.5, buffer: 0.85, parts: atNode };
const RELAYED = { ...HLS, parts: { ...atNode, isAtRelay: true } };
const regular = () => 0;

function frozen(value) {
  if (Object.isFrozen(value)) return value;
  Object.values(value).forEach(frozen);
  return Object.freeze(value);
}

/**
 * The result delivers that many seconds, and returns the last decision. `lateAt` gets the time
 * within them. The state is frozen, so a controller that changes it fails.
 */
function player({ step, ...settings }) {
  const fixed = {
    ladder: LADDER,
    preference: 'lowest',
    hasInstant: true,
    transfers: [],

    ...settings,
  };
  let [state, end, now] = [BEGINNING, 0, 0];
  return (seconds, lateAt = regular, { timeline = 1, ...more } = {}) => {
    for (let i = 0; i < seconds / step; i++) {
      end += step;
      now = Math.max(now, 500 + end + lateAt(i * step));
      const { name, bitRate } = LADDER.find((q) => q.name === state.decision.quality) ?? LADDER[0];
      const arrivals = [{ at: now, end, bytes: (step * bitRate) / 8, timeline }];
      state = control(frozen(state), {
        ...fixed,
        now,
        loading: name,
        arrivals,
        ...more,
      });
    }
    return { ...state.decision, distance: Number(state.decision.distance.toFixed(2)) };
  };
}

const response = (rate) => ({ transfers: [{ bytes: rate / 80, seconds: 0.1 }] });
const once = (delay) => (time) => (time === 0 ? delay : 0);

test('the distance follows jitter, and forgets it after half a minute', () => {
  const play = player(INSTANT);
  const shaky = (time) => (time % 2 > 1.9 ? 0.2 : 0);
  play(3, shaky);
  assert.equal(play(6).distance, 0.15, 'a busy start is forgotten sooner');
  assert.equal(play(10, shaky).distance, 0.32);
  assert.equal(play(32).distance, 0.15);
});

test('the backlog at the start, a drifting clock and a restart are no bad line', () => {
  const play = player(INSTANT);
  assert.equal(play(3, (time) => Math.max(0, 2 - time)).distance, 0.15);
  assert.equal(play(200, (time) => time / 2000).distance, 0.15);
  const { distance, quality } = play(3, () => 20, { timeline: 2 });
  assert.deepEqual([distance, quality], [0.15, 'source']);
});

test('repeated stops raise the distance, also when the video was in time', () => {
  const play = player(INSTANT);
  play(10);
  assert.ok(play(0.04, regular, { hasStopped: true }).distance < 0.3);
  assert.ok(play(0.24, regular, { hasStopped: true }).distance > 2);
  assert.equal(play(31).distance, 0.15);
});

test('the distance stays between rare pauses once they have repeated', () => {
  const play = player(INSTANT);
  play(10);
  assert.ok(play(35, once(3)).distance < 1);
  assert.ok(play(35, once(3)).distance > 3);
  assert.ok(play(25).distance < 1);
});

test('late video lowers the quality only if the line has a queue', () => {
  const after = (queue) => player({ ...INSTANT, queue })(10, (time) => time / 2).quality;
  assert.deepEqual([0, 0.2, 1].map(after), ['source', '160p', 'audio']);
});

test("the viewer's quality stays on a slow line", () => {
  assert.equal(player({ ...INSTANT, chosen: 'source' })(10, (time) => time).quality, 'source');
});

test('a sender without probes is tried with the next quality', () => {
  const play = player({ ...INSTANT, ladder: LADDER.slice(0, 2) });
  assert.equal(play(1, (time) => time).quality, '480p');
  assert.equal(play(35).quality, 'source');
});

test('LL-HLS leaves a quality that needs more than its playlist says', () => {
  const ladder = LADDER.slice(0, 2).map(({ name, bitRate }) => ({ name, bitRate: bitRate / 4 }));
  assert.equal(player({ ...HLS, ladder })(3, regular, response(2e6)).quality, '480p');
});

test('a time in LL-HLS ends the limit to sound', () => {
  const play = player({ ...INSTANT, ladder: [LADDER[0], LADDER.at(-1)] });
  assert.equal(play(10, (time) => time / 2, { queue: 1 }).quality, 'audio');
  play(5, regular, { ...HLS, ...response(50e6), ladder: [LADDER[0]] });
  assert.equal(play(0.04).quality, 'source');
});

test('instant mode rests twice as long after each failure', () => {
  const play = player(HLS);
  for (const rest of [10, 20, 40]) {
    play(0.5, regular, { hasInstantFailed: true });
    assert.deepEqual([play(rest - 1).mode, play(2).mode], ['hls', 'instant']);
  }
  assert.equal(play(1, regular, { preference: 'smoothest' }).mode, 'hls');
  assert.equal(play(1, regular, { hasInstant: false }).mode, 'hls');
});

const lossy = (time) => [0, 0.08, 0, 0.24, 0.08][(2 * time) % 5];

test('at a node, slightly late parts keep the least distance', () => {
  assert.equal(player(HLS)(30, lossy).distance, 0.85);
});

test("a relay begins with the playlist's hold-back, and regular parts lower it", () => {
  const play = player(RELAYED);
  const paced = (time) => (time % 1) * 0.14;
  assert.deepEqual([play(9, paced).distance, play(2, paced).distance], [1.5, 0.85]);
  assert.equal(play(5, once(0.3)).distance, 0.85, 'one late part says nothing');
  assert.equal(play(5, once(0.14)).distance, 1.17);
  play(1, regular, HLS);
  assert.equal(play(1).distance, 1.5, 'after a time at a node');
});

test("a relay's lossy line keeps the hold-back until it has been regular for a minute", () => {
  const play = player(RELAYED);
  for (let i = 0; i < 30; i++) assert.equal(play(5, lossy).distance, 1.5);
  assert.deepEqual([play(50).distance, play(11).distance], [1.5, 0.85]);
});

test('the speed changes only with the buffer that keeping the pitch needs', () => {
  const play = player(INSTANT);
  const speedWith = (buffer) => play(1, regular, { buffer }).speed;
  play(10);
  assert.equal(speedWith(0.11), 1);
  assert.equal(speedWith(0.2), 1);
  assert.equal(speedWith(0.25), 1.05);
  assert.equal(speedWith(0.2), 1.05, 'a correction goes on');
  assert.equal(speedWith(0.145), 1);
});
