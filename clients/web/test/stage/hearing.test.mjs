// Who hears and sees whom on a stage.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from '../load.mjs';
import { person, stage } from './states.mjs';

const { hears, mixedPeople, wantsFullSize } = await load('stage/talk/hearing');

const PEOPLE = [
  person(0),
  person(1),
  person(2, 'backstage'),
  person(3, 'backstage'),
  person(4, 'waiting'),
  person(5, 'on_air', { muted: true }),
  person(6, 'backstage', { muted: true }),
];
const heardBy = (you) => [0, 1, 2, 3, 4, 5, 6, 99].filter((id) => hears(stage(you, PEOPLE), id));
const mixOf = (you, people) => mixedPeople(stage(you, people)).map(({ id }) => id);

test('the host and people backstage hear everyone who is admitted and not muted', () => {
  assert.deepEqual(heardBy(0), [1, 2, 3]);
  assert.deepEqual(heardBy(2), [0, 1, 3]);
  assert.deepEqual(heardBy(6), [0, 1, 2, 3]);
});

test('speakers on air and sources do not hear people backstage', () => {
  assert.deepEqual(heardBy(1), [0]);
  assert.deepEqual(heardBy(5), [0, 1]);
  assert.deepEqual(heardBy(-1), [0, 1]);
});

test('someone who waits or is not listed hears nobody', () => {
  assert.deepEqual(heardBy(4), []);
  assert.deepEqual(heardBy(98), []);
});

test('a mix has the people on air, in the order of their seats', () => {
  assert.deepEqual(mixOf(0, PEOPLE), [0, 1, 5]);
  assert.deepEqual(mixOf(1, PEOPLE), [0, 1, 5]);
  assert.deepEqual(mixOf(0, [person(2), person(7, 'on_air', { seat: 1 }), person(0)]), [0, 7, 2]);
});

test('a co-streamer who is backstage mixes nobody else', () => {
  assert.deepEqual(mixOf(2, PEOPLE), [2]);
});

test('only sources, and a host or co-streamer who mixes, get video at full size', () => {
  const state = stage(9, [
    person(0, 'on_air', { mixes: true }),
    person(1, 'on_air', { mixes: true, broadcasts_to: 'ida' }),
    person(2, 'on_air', { mixes: true, broadcasts_to: null }),
    person(3, 'on_air', { broadcasts_to: 'ole' }),
  ]);
  assert.deepEqual(
    [-1, 0, 1, 2, 3].filter((id) => wantsFullSize(state, id)),
    [-1, 0, 1],
  );
  assert.equal(wantsFullSize(stage(9, [person(0)]), 0), false);
});
