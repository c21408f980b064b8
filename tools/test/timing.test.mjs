// The table of timeouts and periods agrees with its page. WEIR_WRITE_GOLDEN=1 updates the page.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import test from 'node:test';
import { timingRows } from './timing_rows.mjs';

const PAGE = new URL('../../docs/internals/timing.md', import.meta.url);
const HEAD = '| name | kind | default | range | reason |\n|---|---|---|---|---|\n';

function rowOfPage({ name, kind, defaultMs, minMs, maxMs, reason }) {
  const range = `${minMs / 1000} to ${maxMs / 1000} s`;
  return `| \`${name}\` | ${kind} | ${defaultMs / 1000} s | ${range} | ${reason} |\n`;
}

test('each name of the header has a row', () => {
  const header = readFileSync(new URL('../../base/timing/timing.h', import.meta.url), 'utf8');
  const names = /^enum timing \{([^}]*)/m.exec(header)[1].match(/(?<=TIMING_)\w+/g);
  assert.deepEqual(
    timingRows().map(({ name }) => name),
    names,
  );
});

test('the page ends with the table', () => {
  const page = readFileSync(PAGE, 'utf8');
  const expected = page.split(HEAD)[0] + HEAD + timingRows().map(rowOfPage).join('');
  if (process.env.WEIR_WRITE_GOLDEN) writeFileSync(PAGE, expected);
  else assert.equal(page, expected);
});
