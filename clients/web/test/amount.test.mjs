import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from './load.mjs';

const { amountOf, secondsOf, startOf } = await load('text/forms.ts');

test('amountOf: amounts as people type them', () => {
  const cases = [
    ['5', 500],
    ['5,50', 550],
    ['5.5', 550],
    ['1,000', 100_000],
    ['1.000,50', 100_050],
    ["1'000.50", 100_050],
    [' 12 ', 1200],
    ['٥٫٥٠', 550],
    ['.5', 50],
    ['1,000,000', 1e8],
  ];
  for (const [text, minor] of cases) assert.equal(amountOf(text, 2), minor, text);
  assert.equal(amountOf('500', 0), 500);
  for (const text of ['', 'abc', '1,00,0', '5 EUR', '-5', ','])
    assert.ok(Number.isNaN(amountOf(text, 2)), text);
});

test('secondsOf: times as people type them', () => {
  for (const text of ['95', '1:35', '0:01:35', ' 1 : 35 ', '١:٣٥', '１：３５'])
    assert.equal(secondsOf(text), 95, text);
  for (const text of ['', '1:', '-5', '1:2:3:4', 'abc'])
    assert.ok(Number.isNaN(secondsOf(text)), text);
});

test('startOf: times in links', () => {
  for (const text of ['250', '250.5', '250s', '4m10s', '4M10S', '0h4m10s', '4m10', '4:10'])
    assert.equal(startOf(text), 250, text);
  assert.equal(startOf('1h'), 3600);
  for (const text of ['', 'm', '10s4m', '-5', 'abc']) assert.ok(Number.isNaN(startOf(text)), text);
});
