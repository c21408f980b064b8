import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from './load.mjs';

globalThis.location = new URL('https://live.example.org/');

for (const [language, short, long] of [
  ['en', '30 s', '1 h 5 min'],
  ['ja', '30秒', '1時間5分'],
]) {
  test(`numbers and their units are joined as in ${language}`, async () => {
    const modules = ['app/format.ts', 'golive/statistics/duration.ts'];
    const { span, since, duration } = await load(modules, language);
    assert.deepEqual([span(30), duration(30_000)], [short, short]);
    assert.deepEqual([since(0, 3_900_000), duration(3_900_000)], [long, long]);
  });
}
