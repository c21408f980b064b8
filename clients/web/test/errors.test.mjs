// Each error code of the nodes has a text in each language. The codes are read from the C sources.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { languageNames } from '../tools/texts/catalog.mjs';
import { load } from './load.mjs';
import { sourcesIn } from './sources.mjs';

const PATTERNS = [
  /\b[45]\d\d,\s*"([a-z_]+)"/g,
  /\b(?:api_refuse|api_error)\([^,]+,[^,]+,\s*"([a-z_]+)"/g,
  /\bconn_error\(\w+,\s*"([a-z_]+)"/g,
  /\.code = "([a-z_]+)"/g,
  /\[LIMIT_\w+\] = \{"\w+",[^,]+,[^,]+,\s*"([a-z_]+)"/g,
  /\[VERDICT_(\w+)\] = 4\d\d/g,
];

/** Only encoders, commands and other programs get these. */
const NOT_IN_FORMS = [
  'bad_json',
  'in_progress',
  'in_trash',
  'media_type',
  'no_ice_restart',
  'no_whip',
  'not_live',
  'not_restored',
  'offset',
  'response_lost',
  'signature',
  'too_many_rooms',
  'version',
];

const codes = new Set(
  sourcesIn('../../../nodes', /\.[ch]$/)
    .flatMap(({ text }) => PATTERNS.flatMap((pattern) => [...text.matchAll(pattern)]))
    .map(([, code]) => code.toLowerCase()),
);
const ENGLISH = 'The words of the node';
const why = (code, more) => ({ status: 400, code, message: ENGLISH, ...more });

test('the search finds codes of each kind, and no exception is outdated', () => {
  const known = ['reserved', 'webhook_url', 'targets_max', 'duplicate', ...NOT_IN_FORMS];
  assert.deepEqual(
    known.filter((code) => !codes.has(code)),
    [],
  );
});

function loadIn(language) {
  globalThis.document = { documentElement: { lang: language } };
  return load(['parts/problem.tsx', 'text'], language);
}

const english = await loadIn('en');

for (const language of Object.keys(languageNames()).filter((code) => code !== 'en')) {
  test(`each error that a form can get has a text in ${language}`, async () => {
    const { explain, t } = await loadIn(language);
    const { problems, refusals, apiErrors, chatErrors } = english.t;
    const inEnglish = [problems, refusals, apiErrors, chatErrors].flatMap(Object.values);
    const noTexts = [ENGLISH, t.unknownProblem, ...inEnglish];
    const hasOwnText = (code) => code in t.uploadRefusals || code in t.captionRefusals;
    const lacksText = (code) => !hasOwnText(code) && noTexts.includes(explain(why(code)));
    assert.deepEqual(
      [...codes].filter((code) => !NOT_IN_FORMS.includes(code) && lacksText(code)),
      [],
    );
    assert.equal(explain(why('of_a_newer_node')), t.unknownProblem);
  });
}

test('an error about a field has the most exact text', async () => {
  const { explain, fieldOf } = await loadIn('de');
  assert.match(explain(why('exists', { failure: { field: 'name' } })), /vergeben/);
  const unknown = why('not_found', { message: 'owner: not found' });
  assert.equal(fieldOf(unknown), 'owner');
  assert.match(explain(unknown), /Namen/);
});
