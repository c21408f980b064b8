import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from './load.mjs';

const { wordsOf } = await load(['desk/word_list.ts']);

test('a list is split at commas, semicolons and lines', () => {
  assert.deepEqual(wordsOf('bilgewater, boat*;free boats\r\n\n船、boat*,'), [
    'bilgewater',
    'boat*',
    'free boats',
    '船',
  ]);
  assert.deepEqual(wordsOf(' ,\n'), []);
});

test('quotes around an entry are dropped, and keep it in one piece', () => {
  assert.deepEqual(wordsOf('"bilgewater" , “well, well”\r\n„Kahn“'), [
    'bilgewater',
    'well, well',
    'Kahn',
  ]);
  assert.deepEqual(wordsOf('"big" boat, 5" nail'), ['"big" boat', '5" nail']);
});
