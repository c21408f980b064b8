// The table of calls between nodes agrees with its page and with the released messages.
import assert from 'node:assert/strict';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import test from 'node:test';
import { timingRows } from './timing_rows.mjs';

const root = new URL('../../', import.meta.url);
const read = (path) => readFileSync(new URL(path, root), 'utf8');
const GOLDEN = 'tests/golden/calls/fields.txt';
const TARGETS = {
  CALL_NODE: 'a node',
  CALL_ALL_NODES: 'all nodes',
  CALL_HOME: 'a home',
  CALL_EACH_PARTITION: 'each partition',
};

function fieldsOf(file) {
  const text = read(`proto/calls/${file}`).replace(/\/\/.*/g, '');
  return text
    .split(/^message /m)
    .slice(1)
    .flatMap((message) =>
      [...message.matchAll(/((?:repeated )?\w+ \w+) = (\d+);/g)].map(
        ([, field, number]) => `${message.match(/\w+/)[0]} ${number} ${field}`,
      ),
    );
}

test('the page lists each call with its target and timeout', () => {
  const rows = [...read('nodes/runtime/calls/table.c').matchAll(/\{CALL\((\w+)\), (\w+),([^}]*)/g)];
  const expected = rows.map(([, name, target, rest]) => {
    const timeout = rest.match(/timeout = TIMING_(\w+)/)[1];
    const seconds = timingRows().find((row) => row.name === timeout).defaultMs / 1000;
    return `| \`${name}\` | ${TARGETS[target]} | ${seconds} s |`;
  });
  const listed = read('docs/internals/calls.md').match(/^\| `\w+` \|[^|]*\| [\d.]+ s \|/gm);
  assert.deepEqual(listed.sort(), expected.sort());
});

test('released fields keep their numbers, types and names', () => {
  const fields = readdirSync(new URL('proto/calls', root)).flatMap(fieldsOf);
  if (process.env.WEIR_WRITE_GOLDEN) writeFileSync(new URL(GOLDEN, root), `${fields.join('\n')}\n`);
  const released = read(GOLDEN).trim().split('\n');
  assert.deepEqual(
    released.filter((field) => !fields.includes(field)),
    [],
  );
});
