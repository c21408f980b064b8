// A project of two tiny programs, with the real ./dev.
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { Checkout, top } from './checkout.mjs';

export const exitWith = (status) => `int main(void) { return ${status}; }\n`;
export const nodeTest = (body) =>
  `import fs from 'node:fs';\nimport { test } from 'node:test';\ntest('a', (t) => { ${body} });\n`;

export function project(t) {
  const checkout = new Checkout(t, {
    'CMakeLists.txt': `cmake_minimum_required(VERSION 3.25)
      project(tiny LANGUAGES C)
      enable_testing()
      add_executable(weir good.c)
      add_executable(test_bad bad.c)
      add_test(NAME good COMMAND weir)
      add_test(NAME bad COMMAND test_bad)\n`,
    'good.c': exitWith(0),
    'bad.c': exitWith(1),
    'clients/web/package-lock.json': '',
    'clients/web/node_modules/.lock-installed': '',
    'clients/web/test/good.test.mjs': nodeTest(''),
    'clients/web/test/skipped.test.mjs': nodeTest('t.skip();'),
    'tests/plan.txt': '[gate]\nunit/* 1\npage/* 1\n',
  });
  const entries = readdirSync(join(top, 'tools/dev'), { withFileTypes: true });
  const scripts = entries.filter((entry) => entry.isFile());
  checkout.copy('dev', ...scripts.map(({ name }) => `tools/dev/${name}`));
  return checkout;
}

export function assertPasses({ status, output }, pattern) {
  assert.equal(status, 0, output);
  assert.match(output, pattern);
}

export function assertFails({ status, output }, pattern) {
  assert.notEqual(status, 0, output);
  assert.match(output, pattern);
  assert.doesNotMatch(output, /test: passed/);
}
