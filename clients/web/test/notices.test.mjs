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

test('noticeText: another language words the notice, and keeps what a person wrote', async (t) => {
  document.documentElement.lang = 'de';
  t.after(() => {
    document.documentElement.lang = 'en';
  });
  const german = (await load('chat/notices.ts', 'de')).noticeText;
  const sub = { kind: 'sub', user: 'ann', tier: 2, months: 3, text: 'ann subscribed' };
  assert.equal(german(sub), 'ann hat auf Stufe 2 abonniert (3 Monate)');
  assert.equal(german({ ...sub, gift: 1, by: '' }), 'Jemand hat ann ein Abo der Stufe 2 geschenkt');
  const old = { kind: 'tip', user: 'bob', text: 'bob tipped 5.00 EUR' };
  const tip = { ...old, minor: 500, currency: 'eur', digits: 2, message: '', anonymous: false };
  assert.equal(german(old), old.text);
  assert.equal(german({ ...tip, anonymous: true }), 'Jemand hat 5,00\u00a0€ Trinkgeld gegeben');
  assert.equal(
    german({ ...tip, message: 'well done' }),
    'bob hat 5,00\u00a0€ Trinkgeld gegeben: well done',
  );
});
