import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from './load.mjs';

globalThis.location = new URL('https://live.example.org/');
globalThis.document = { documentElement: { lang: 'en' } };

for (const [language, short, long] of [
  ['en', '30 s', '1 h 5 min'],
  ['ja', '30秒', '1時間5分'],
]) {
  test(`numbers and their units are joined as in ${language}`, async () => {
    const { span, since } = await load('app/format.ts', language);
    assert.deepEqual([span(30), since(0, 3_900_000)], [short, long]);
  });
}
