import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { load } from './load.mjs';

const { parse } = await load('chat/slash/parse.ts');

test('parse: times as people type them', () => {
  const cases = [
    ['', 600],
    ['90', 90],
    ['10m', 600],
    ['10 MINS', 600],
    ['1h30m', 5400],
    ['1 hour 30 min', 5400],
    ['1.5h', 5400],
    ['1,5 h', 5400],
    ['2w', 1_209_600],
    ['1mo', 2_592_000],
    ['2 Tage', 172_800, 'de'],
    ['5 Min.', 300, 'de'],
    ['2 días', 172_800, 'es'],
    ['2 jours', 172_800, 'fr'],
    ['１０分', 600, 'ja'],
    ['1時間30分', 5400, 'ja'],
    ['٣ أيام', 259_200, 'ar'],
  ];
  for (const [typed, seconds, language = 'en'] of cases) {
    for (const reason of ['', '3rd warning'].filter((text) => typed !== '' || text === '')) {
      const { request } = parse(`/timeout @Ann ${typed} ${reason}`.trim(), language);
      assert.deepEqual(request, { type: 'ban', user: 'ann', seconds, reason }, typed);
    }
  }
});

test('parse: modes', () => {
  const followers = (value) => ({ type: 'set', setting: 'followers_only', value });
  const cases = [
    ['/slow', { type: 'slow', seconds: 30 }],
    ['/SLOW  2m', { type: 'slow', seconds: 120 }],
    ['/slow off', { type: 'slow', seconds: 0 }],
    ['/followers', followers(1)],
    ['/followers 0', followers(1)],
    ['/followers 10', followers(600)],
    ['／followersoff', followers(0)],
  ];
  for (const [line, request] of cases) assert.deepEqual(parse(line, 'en').request, request, line);
});

test('parse: wrong arguments name their fault', () => {
  const cases = {
    usage: ['/ban', '/me', '/clear ann', '/unban ann bob', '/ban "ann"'],
    time: ['/timeout ann 10x', '/timeout ann -5', '/timeout ann 1h30', '/slow soon', '/slow 5 x'],
    range: ['/timeout ann 0', '/timeout ann 400d', '/slow 2h', '/followers 4 months'],
    timed_ban: ['/ban ann 10m', '/ban ann 600', '/ban ann 2 days spam'],
    color: ['/color', '/color constructor'],
    reason: [`/ban ann ${'é'.repeat(251)}`],
  };
  for (const [fault, lines] of Object.entries(cases)) {
    for (const line of lines) assert.equal(parse(line, 'en').fault, fault, line);
  }
});

test('parse: a mistyped command is no message', () => {
  for (const line of ['/bna ann', '/ban5', '.ban ann', '\\ban ann', '/bann ann']) {
    assert.equal(parse(line, 'en').meant.name, 'ban', line);
  }
  for (const line of ['/', '/ ban ann', '/حظر ann', '/w ann secret', '/constructor']) {
    assert.equal(parse(line, 'en').kind, 'unknown', line);
  }
  for (const text of ['...', '.?', 'a /ban', '\\o/']) {
    assert.deepEqual(parse(text, 'en'), { kind: 'message', text });
  }
  assert.deepEqual(parse('//ban is a command', 'en').text, '/ban is a command');
});

test('parse: the page knows every command that IRC carries out', () => {
  const source = readFileSync(new URL('../../../nodes/chat/irc/slash.c', import.meta.url), 'utf8');
  const names = [...source.matchAll(/^ {4}\{"(\w+)", (?!NULL)/gm)].map(([, name]) => name);
  assert.ok(names.length > 25);
  for (const name of names) assert.notEqual(parse(`/${name}`, 'en').kind, 'unknown', name);
});
