// The modules of src/net form layers. Imports of types count too.
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';

const NET = new URL('../src/net/', import.meta.url);
const IMPORT = /(?:from |import\()'(\.[^']+)'/g;

const imports = new Map(
  readdirSync(NET).map((file) => [
    `./${file.replace(/(\.d)?\.ts$/, '')}`,
    [...readFileSync(new URL(file, NET), 'utf8').matchAll(IMPORT)].map(([, name]) => name),
  ]),
);

function visit(name, path) {
  assert.ok(!path.includes(name), `a cycle: ${[...path, name].join(' -> ')}`);
  for (const next of imports.get(name) ?? []) visit(next, [...path, name]);
}

test('no module of net imports itself through others', () => {
  assert.ok(imports.get('./api').includes('./access'));
  for (const name of imports.keys()) visit(name, []);
});

test('of the other folders, net uses only the local storage', () => {
  const outside = [...imports.values()].flat().filter((name) => name.startsWith('../'));
  assert.deepEqual([...new Set(outside)], ['../app/store']);
});
