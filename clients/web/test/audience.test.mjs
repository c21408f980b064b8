import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from './load.mjs';

globalThis.document = { documentElement: { lang: 'en' } };
const { peopleOf } = await load('audience/sentence.ts');

const rule = (audience, more) => ({ audience, invited: [], ...more });

test('peopleOf: names the narrower audience, or both if neither contains the other', () => {
  const cases = [
    [rule('public'), rule('unlisted'), 'everybody with the link'],
    [rule('users'), rule('unlisted'), 'users who are logged in'],
    [rule('password'), rule('invited'), 'your team only'],
    [rule('subscribers', { tier: 3 }), rule('subscribers'), 'subscribers of “Tier 3”'],
    [rule('users'), rule('subscribers', { invited: ['ann'] }), 'subscribers and your guests (ann)'],
    [rule('public'), rule('users', { invited: ['ann'] }), 'users who are logged in'],
    [
      rule('subscribers'),
      rule('password'),
      'people with the password, if they are also among subscribers',
    ],
  ];
  for (const [outer, inner, people] of cases)
    assert.equal(peopleOf('mara', [outer, inner]), people);
});
