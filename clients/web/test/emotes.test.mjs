// Typed names of emotes and emoji, their completion, and the picker's grid.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { load } from './load.mjs';

const modules = ['words', 'catalog', 'short_names', 'emoji', 'choices', 'grid'];
const chat = await load([
  ...modules.map((name) => `chat/emotes/${name}`),
  'chat/text',
  'chat/sent',
]);
const read = (path) => readFileSync(new URL(path, import.meta.url), 'utf8');

const unicode = JSON.parse(read('../node_modules/unicode-emoji-json/data-by-emoji.json'));
const catalog = chat.catalogOf(
  Object.keys(unicode),
  Object.values(unicode).map(({ slug }) => slug),
);
chat.catalog.value = catalog;

function marked(text, emotes, kind) {
  const mark = (part) => (part.kind === kind ? `{${part.text}}` : part.text);
  return chat.partsOf(text, emotes).map(mark).join('');
}

test('the web app finds the same emotes as the gateway', () => {
  const lines = read('../../../tests/golden/chat/emote_words.txt').trim().split('\n');
  for (const line of lines.filter((each) => !each.startsWith('#')))
    assert.equal(marked(line.replace(/[{}]/g, ''), ['marahi', 'wave', '1'], 'emote'), line);
});

test('a name that the author may not use stays text', () => {
  assert.equal(
    marked('maraHi :maraGold: maraGold', ['marahi'], 'emote'),
    '{maraHi} :maraGold: maraGold',
  );
});

test('mentions are found beside punctuation, and not in addresses', () => {
  const expected = '{@Ann}, ({@bea}) a@example.org example.org/@ann @a {@marahi}';
  assert.equal(marked(expected.replace(/[{}]/g, ''), ['marahi'], 'mention'), expected);
});

test('codes become emoji, by their short names and by those of Unicode', () => {
  for (const [typed, sent] of [
    [':fire: :FIRE: :water_wave:', '🔥 🔥 🌊'],
    [':heart: :thumbsup: :+1: :-1: :joy: :100: :tada: :thinking:', '❤️ 👍 👍 👎 😂 💯 🎉 🤔'],
    [':flag_de: :flag_germany:', '🇩🇪 🇩🇪'],
    [':fire::fire::fire:', '🔥🔥🔥'],
    ['(:fire:), ":fire:"! すごい:fire:です', '(🔥), "🔥"! すごい🔥です'],
    [':unknown::fire:', ':unknown:🔥'],
  ])
    assert.equal(chat.withEmoji(typed, []), sent);
});

test('codes stay in links, words, times and program code, and for emotes of the channel', () => {
  for (const text of [
    'https://example.org/:fire: www.example.org/?a=:fire: example.org/a/:fire:',
    'a:fire:b camp:fire: :fire:works 1:100:5 std::x::y',
    ':fire fire: : fire : :constructor: :__proto__:',
    ':wave: :smile:',
  ])
    assert.equal(chat.withEmoji(text, ['wave', 'smile']), text);
});

test('each short name has an emoji, and each emoji the group that Unicode gives it', () => {
  const words = chat.SHORT_NAMES.trim().split(/\s+/);
  const isName = (word) => /^[\w+-]+$/.test(word);
  assert.deepEqual(
    words.filter((word) => !isName(word) && !catalog.byText.has(word)),
    [],
  );
  assert.equal(new Set(words).size, words.length);
  const groups = catalog.groups.map(
    ({ emoji }) => new Set(emoji.map((e) => unicode[e.text].group)),
  );
  assert.deepEqual(
    groups.map(({ size }) => size),
    Array(9).fill(1),
  );
  assert.equal(catalog.groups.flatMap(({ emoji }) => emoji).length, catalog.all.length);
});

test('a search puts the exact name first, then the channel, then emoji', () => {
  const emotes = [{ name: 'heartmara' }, { name: 'marahi' }];
  const room = { emotes: { value: emotes }, emoteUrl: (name) => name, mayUse: () => true };
  const best = (typed, n) =>
    chat
      .search(room, typed)
      .slice(0, n)
      .map(({ text }) => text);
  assert.deepEqual(best(':heart', 2), ['❤️', ':heartmara:']);
  assert.deepEqual(best('MARA', 2), [':marahi:', '🪇']);
  assert.deepEqual(
    [...best(':+1', 1), ...best('water wa', 1), ...best('🔥', 1)],
    ['👍', '🌊', '🔥'],
  );
  assert.deepEqual(best('qqq', 9), []);
});

test('completion begins after punctuation, and not in times, links or finished codes', () => {
  for (const [text, word] of [
    ['so (:fi', ':fi'],
    [':+1', ':+1'],
    [':fire::fi', ':fi'],
    ['hi,@an', '@an'],
    ['at 12:30'],
    ['ann@exa'],
    ['https://example.org/:fi'],
    [':fire:'],
  ])
    assert.equal(chat.unfinished(text), word, text);
  assert.deepEqual(['so mar', '(mar', 'm', 'mar ', 'a.org/mar', '/mar'].map(chat.unfinishedName), [
    ...['mar', 'mar'],
    ...Array(4).fill(undefined),
  ]);
});

test('Up and Down walk through sent lines, and never replace a draft', () => {
  const sent = new chat.SentLines();
  assert.equal(sent.step('', 'older'), undefined);
  ['one', 'two', 'two'].forEach((line) => sent.add(line));
  assert.equal(sent.step('a draft', 'older'), undefined);
  assert.equal(sent.step('', 'newer'), undefined);
  assert.equal(sent.step('', 'older'), 'two');
  assert.equal(sent.step('two', 'older'), 'one');
  assert.equal(sent.step('one', 'older'), undefined);
  assert.equal(sent.step('one, edited', 'newer'), undefined);
  assert.equal(sent.step('one', 'newer'), 'two');
  assert.equal(sent.step('two', 'newer'), '');
});

test('arrows keep their column across sections, and end at the edges', () => {
  const from = (section, index, direction) =>
    Object.values(chat.neighbour([2, 9, 3], 4, { section, index }, direction) ?? {});
  assert.deepEqual(from(0, 1, 'down'), [1, 1]);
  assert.deepEqual(from(1, 3, 'up'), [0, 1]);
  assert.deepEqual(from(1, 6, 'down'), [1, 8]);
  assert.deepEqual(from(2, 2, 'up'), [1, 8]);
  assert.deepEqual(from(1, 8, 'next'), [2, 0]);
  assert.deepEqual(from(1, 0, 'previous'), [0, 1]);
  assert.deepEqual([from(0, 1, 'up'), from(2, 0, 'down'), from(2, 2, 'next')], [[], [], []]);
});
