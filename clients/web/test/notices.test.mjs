import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from './load.mjs';

globalThis.document = { documentElement: { lang: 'en' } };
const { noticeText } = await load('chat/notices.ts');

test('noticeText: gifts to the room are one notice, and one more for a receiver', () => {
  const gifts = ['ann', 'bob', 'cy'].map((user, index) => {
    return { kind: 'sub', user, index, count: 3, by: 'vera', gift: 1, tier: 1, text: `to ${user}` };
  });
  const summary = 'vera gifted 3 tier 1 subscriptions to the room';
  const seenBy = (reader) => gifts.map((gift) => noticeText(gift, reader));
  assert.deepEqual(seenBy(undefined), [summary, '', '']);
  assert.deepEqual(seenBy('cy'), [summary, '', 'to cy']);
});
