// ./dev test, on a project of two tiny programs.
import assert from 'node:assert/strict';
import { existsSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Checkout } from './checkout.mjs';

const exitWith = (status) => `int main(void) { return ${status}; }\n`;
const nodeTest = (body) => `import { test } from 'node:test';\ntest('a', (t) => { ${body} });\n`;

function project(t) {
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
  });
  checkout.copy('dev', ...['common', 'image', 'lint', 'test'].map((n) => `tools/dev/${n}.sh`));
  return checkout;
}

function assertFails({ status, output }, pattern) {
  assert.notEqual(status, 0, output);
  assert.match(output, pattern);
  assert.doesNotMatch(output, /test: passed/);
}

test('dev_test__builds_and_runs_only_the_named_tests', (t) => {
  const checkout = project(t);
  const { status, output } = checkout.run('./dev', ['test', 'good']);
  assert.equal(status, 0, output);
  assert.match(output, /min \d+ s {2}unit\/good\n.*min \d+ s {2}page\/good\n/);
  assert.ok(!existsSync(join(checkout.folder, 'build-asan/test_bad')));

  assertFails(checkout.run('./dev', ['test', 'bad', 'good']), /unit\/bad FAILED/);
  assertFails(checkout.run('./dev', ['test', 'page/skipped']), /a test was skipped/);
  assertFails(checkout.run('./dev', ['test', 'goo']), /similar tests: unit\/good page\/good/);
});

test('dev_test__fails_when_jepsen_lacks_root', (t) => {
  const checkout = project(t);
  checkout.write({ 'bin/id': '#!/bin/sh\necho 1000\n' });
  const env = { PATH: `${join(checkout.folder, 'bin')}:${process.env.PATH}` };
  assertFails(checkout.run('./dev', ['test', 'jepsen'], env), /needs root/);
});

test('build_commit__builds_each_commit_once', (t) => {
  const checkout = project(t);
  const program = join(checkout.folder, 'build/other/weir');
  const script = 'set -euo pipefail; . tools/dev/common.sh; build_commit "$0" build/other';
  const build = (commit) => checkout.run('bash', ['-c', script, commit]);
  checkout.write({ 'good.c': exitWith(7) });
  const later = checkout.commit();

  assert.equal(build(later).status, 0);
  assert.equal(checkout.run(program, []).status, 7);
  assert.equal(build(checkout.released).status, 0);
  assert.equal(checkout.run(program, []).status, 0);
  const built = statSync(program).mtimeMs;
  assert.equal(build(checkout.released).status, 0);
  assert.equal(statSync(program).mtimeMs, built);
  assertFails(build('1'.repeat(40)), /not in this checkout's history/);
});

test('build_c__warnings_stop_only_tests', (t) => {
  const checkout = project(t);
  const script = 'set -euo pipefail; . tools/dev/common.sh; build_c build';
  const build = (warnings) => checkout.run('bash', ['-c', script], { WEIR_WARNINGS: warnings });
  const compiled = () => statSync(join(checkout.folder, 'build/CMakeFiles/test_bad.dir/bad.c.o'));
  checkout.write({ 'good.c': `#warning planted\n${exitWith(0)}` });

  const forUser = build('');
  assert.equal(forUser.status, 0, forUser.output);
  assert.match(forUser.output, /warning: #warning planted/);
  const before = compiled().mtimeMs;
  assertFails(build('errors'), /planted[^]*build has warnings/);
  assertFails(build('errors'), /planted[^]*build has warnings/);
  assert.equal(build('').status, 0);
  checkout.write({ 'good.c': exitWith(0) });
  assert.equal(build('errors').status, 0);
  assert.equal(compiled().mtimeMs, before);

  checkout.write({ 'build/system': 'debian-11\n' });
  assert.match(build('').output, /made on debian-11: building it again/);
  assert.notEqual(compiled().mtimeMs, before);

  checkout.write({ 'good.c': `#warning planted\n${exitWith(0)}` });
  assertFails(checkout.run('./dev', ['test', 'unit/good'], { WEIR_WARNINGS: '' }), /has warnings/);
});
