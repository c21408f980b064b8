// The messages of calls between nodes agree with the released ones.
import assert from 'node:assert/strict';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import test from 'node:test';

const root = new URL('../../', import.meta.url);
const read = (path) => readFileSync(new URL(path, root), 'utf8');
const GOLDEN = 'tests/golden/calls/fields.txt';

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

test('released fields keep their numbers, types and names', () => {
  const fields = readdirSync(new URL('proto/calls', root)).flatMap(fieldsOf);
  if (process.env.WEIR_WRITE_GOLDEN) writeFileSync(new URL(GOLDEN, root), `${fields.join('\n')}\n`);
  const released = read(GOLDEN).trim().split('\n');
  assert.deepEqual(
    released.filter((field) => !fields.includes(field)),
    [],
  );
});
