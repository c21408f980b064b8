// libweir.so exports the functions of its installed headers. The linker checks that each name of
// the map is defined.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';

const read = (path) => readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8');
const matches = (text, pattern) => [...text.matchAll(pattern)].map((match) => match[1]);

// docs/reference/log.md names these.
const NOT_EXPORTED = /^(cursor|load|store)_/;

function declaredFunctions(header) {
  const text = read(header).replace(/^#ifdef __clang_analyzer__[^]*?^#(else|endif)/gm, '');
  const declared = matches(text, /^(?!static|typedef)[a-z][\w *]*?[ *\n](\w+)\(/gm);
  return declared.filter((name) => !NOT_EXPORTED.test(name));
}

test('the exports are the functions of the installed headers', () => {
  const [, installation] = read('clients/log/library/CMakeLists.txt').split('--- Installation');
  const headers = installation.match(/foreach\(h ([^)]+)\)/)[1].split(/\s+/);
  const [documented] = read('clients/log/library/libweir.map').split('In no installed header');
  const exported = matches(documented, /^ +(\w+);$/gm);
  assert.ok(exported.includes('weir_produce'));
  assert.deepEqual(exported.sort(), headers.flatMap(declaredFunctions).sort());
});
