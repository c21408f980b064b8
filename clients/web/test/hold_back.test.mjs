import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from './load.mjs';

const { HoldBack, playbackRate } = await load('player/hold_back.ts');

const PART = 0.5;
const LEAST = 0.85;
const MOST = 1.5;
const regular = () => 0;
const lossy = (i) => [0, 0.08, 0, 0.24, 0.08][i % 5];
const rates = ({ isRaised }, surpluses) => surpluses.map((s) => playbackRate(s, isRaised));

/** `play` delivers that many seconds of parts. `delayOf` says how late each one is. */
function player(isAtRelay) {
  const holdBack = new HoldBack({ partTarget: PART, partHoldBack: MOST }, isAtRelay);
  let parts = 0;
  const play = (seconds, delayOf, fromRelay = isAtRelay) => {
    for (let i = 0; i < seconds / PART; i++) {
      holdBack.arrived(PART, ++parts * PART + delayOf(i), fromRelay);
    }
    return Number(holdBack.target.toFixed(2));
  };
  return { holdBack, play };
}

test('at a node the distance is the least one, also with late parts', () => {
  const { holdBack, play } = player(false);
  assert.equal(holdBack.target, LEAST);
  assert.equal(play(30, lossy), LEAST);
  assert.deepEqual(rates(holdBack, [-0.5, 0, 0.1]), [1, 1, 1.1]);
});

test("a relay begins with the playlist's hold-back, and regular parts lower it", () => {
  const { holdBack, play } = player(true);
  const paced = (i) => (i % 2) * 0.07;
  assert.equal(holdBack.target, MOST);
  assert.equal(play(9, paced), MOST);
  assert.equal(play(1, paced), LEAST);
});

test('a lossy line keeps the hold-back until it has been regular for a minute', () => {
  const { play } = player(true);
  for (let i = 0; i < 30; i++) assert.equal(play(5, lossy), MOST);
  assert.equal(play(50, regular), MOST);
  assert.equal(play(10, regular), LEAST);
});

test('delays that the buffer still hides raise the distance, but a single one does not', () => {
  const { holdBack, play } = player(true);
  const once = (delay) => (i) => (i === 0 ? delay : 0);
  play(20, regular);
  assert.equal(play(5, once(0.3)), LEAST);
  assert.equal(play(5, once(0.14)), 1.17);
  assert.deepEqual(rates(holdBack, [-0.3, -0.1]), [0.95, 1]);
});

test('the parts that a player loads at once when it starts are not late', () => {
  const holdBack = new HoldBack({ partTarget: PART, partHoldBack: MOST }, true);
  for (let i = -4; i < 20; i++) holdBack.arrived(PART, Math.max(0, i * PART), true);
  assert.equal(holdBack.target, LEAST);
});

test('the distance follows a change between a node and a relay', () => {
  const { play } = player(false);
  play(20, regular);
  assert.equal(play(1, regular, true), MOST);
  assert.equal(play(20, lossy, true), MOST);
  assert.equal(play(1, regular, false), LEAST);
});
