import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { TEXTS, compare, languageNames, readMessages } from '../tools/texts/catalog.mjs';
import { compileLanguage } from '../tools/texts/compile.mjs';
import { load } from './load.mjs';

const MAILS = fileURLToPath(new URL('../../../nodes/api/mail/texts', import.meta.url));
const { grammarOf } = await load('text/grammar.ts');

/** The texts of a language, from ARB files by their paths. */
async function textsOf(t, language, files) {
  const folder = mkdtempSync(join(tmpdir(), 'weir-texts-'));
  t.after(() => rmSync(folder, { recursive: true }));
  for (const [path, arb] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), JSON.stringify(arb));
  }
  const code = encodeURIComponent(compileLanguage(language, folder));
  return (await import(`data:text/javascript,${code}`)).default(grammarOf(language));
}

for (const language of Object.keys(languageNames())) {
  test(`${language} has only known keys, with the placeholders of English`, (t) => {
    const { faults, missing } = compare(readMessages('en'), readMessages(language));
    assert.deepEqual(faults, []);
    if (missing.length > 0) t.diagnostic(`${language} lacks: ${missing.join(', ')}`);
  });

  test(`the mails in ${language} match those in English, and have only plain values`, (t) => {
    const mails = readMessages(language, MAILS);
    const { faults, missing } = compare(readMessages('en', MAILS), mails);
    assert.deepEqual(faults, []);
    if (missing.length > 0) t.diagnostic(`${language} lacks: ${missing.join(', ')}`);
    for (const { where, tokens } of mails.values()) {
      assert.ok(
        tokens.every(({ type }) => type === 'content' || type === 'argument'),
        where,
      );
    }
  });
}

test('each folder of texts is a listed language', () => {
  const folders = readdirSync(TEXTS).filter((name) => name !== 'languages.json');
  assert.deepEqual(folders.sort(), Object.keys(languageNames()).sort());
});

test('a missing or empty text is English, and topics share groups', async (t) => {
  const texts = await textsOf(t, 'de', {
    'en/a.arb': { yes: 'Yes', no: 'No', 'state.on': 'On' },
    'en/b.arb': { 'state.off': 'Off' },
    'de/a.arb': { '@@locale': 'de', yes: 'Ja', no: '', 'state.on': 'An' },
  });
  assert.deepEqual(texts, { yes: 'Ja', no: 'No', state: { on: 'An', off: 'Off' } });
});

test('arguments have the order of English, or that of its declaration', async (t) => {
  const texts = await textsOf(t, 'ja', {
    'en/a.arb': {
      part: '{some} of {all}',
      paid: '{what} to {who}',
      '@paid': { placeholders: { who: {}, what: {} } },
    },
    'ja/a.arb': { part: '{all}{some}' },
  });
  assert.equal(texts.part(1, 2), '21');
  assert.equal(texts.paid('ann', '$5'), '$5 to ann');
});

test('numbers, plural forms and choices follow the language', async (t) => {
  const files = {
    'en/a.arb': {
      days: '{n, plural, =0 {none} one {# day} other {# days}}',
      others: '{n, plural, offset:1 one {and one} other {and #}}',
      mode: '{on, select, 0 {off} other {on}}',
    },
    'de/a.arb': { days: '{n, plural, one {# Tag} other {# Tage}}' },
    'ar/a.arb': { days: '{n, plural, two {two} few {few} other {other}}' },
  };
  const [en, de, ar] = await Promise.all(['en', 'de', 'ar'].map((l) => textsOf(t, l, files)));
  assert.deepEqual([0, 1, 1200].map(en.days), ['none', '1 day', '1,200 days']);
  assert.deepEqual([1, 1200].map(de.days), ['1 Tag', '1.200 Tage']);
  assert.deepEqual([2, 5, 11].map(ar.days), ['two', 'few', 'other']);
  assert.deepEqual([2, 4].map(en.others), ['and one', 'and 3']);
  assert.deepEqual([0, 1, 'constructor'].map(en.mode), ['off', 'on', 'on']);
});

test('a faulty file stops the build, which names the text', async (t) => {
  const english = { 'en/a.arb': { hello: 'Hello {who}' } };
  const cases = [
    [{ 'de/a.arb': { hello: 'Hallo {wer}' } }, /de\/a.arb: hello: \{wer\} is unknown/],
    [{ 'de/a.arb': { hello: 'Hallo' } }, /hello: \{who\} is missing/],
    [{ 'de/a.arb': { hello: 'Hallo {who' } }, /de\/a.arb: hello: /],
    [{ 'de/a.arb': { hello: '{who, plural, one {#}}' } }, /"other" is missing/],
    [{ 'de/a.arb': { hello: '{who, date}' } }, /are supported/],
    [{ 'de/a.arb': { bye: 'Tschüss' } }, /bye: English has no such key/],
    [{ 'en/b.arb': { hello: 'Hi' } }, /en\/b.arb: hello: also in texts\/en\/a.arb/],
    [{ 'en/b.arb': { 'hello.you': 'Hi' } }, /hello is a text, not a group/],
  ];
  for (const [files, error] of cases) {
    await assert.rejects(textsOf(t, 'de', { ...english, ...files }), error);
  }
});
