// ./dev test, on a project of two tiny programs.
import assert from 'node:assert/strict';
import { existsSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { assertFails, assertPasses, exitWith, nodeTest, project } from './project.mjs';

test('dev_test__builds_and_runs_only_the_named_tests', (t) => {
  const checkout = project(t);
  const { status, output } = checkout.run('./dev', ['test', 'good']);
  assert.equal(status, 0, output);
  assert.match(output, /passed +page\/good +\d+ s[^]*\n2 passed, 0 f/);
  assert.match(output, /passed +unit\/good +\d+ s/);
  assert.ok(!existsSync(join(checkout.folder, 'build-asan/test_bad')));

  assertFails(checkout.run('./dev', ['test', 'bad', 'good']), /unit\/bad FAILED/);
  assertFails(checkout.run('./dev', ['test', 'page/skipped']), /a test was skipped/);
  assertFails(checkout.run('./dev', ['test', 'goo']), /similar tests: page\/good unit\/good/);
});

test('dev_test__long_continues_and_names_each_failure', (t) => {
  const checkout = project(t);
  const writeLog = "fs.writeFileSync(`${process.env.WEIR_E2E_LOGS}/n1.log`, 'last words\\n');";
  checkout.write({
    'clients/web/test/broken.test.mjs': nodeTest(`${writeLog} throw new Error('planted');`),
    'tests/plan.txt': '[gate]\npage/good 1\n[a]\npage/broken 1\n[b]\nunit/bad 2\nunit/good 1\n',
  });
  const result = checkout.run('./dev', ['test', 'long', 'a', 'b']);
  assertFails(result, /n1\.log\nlast words\n[^]*durations[^]*planted/);
  assert.deepEqual(result.stdout.trim().split('\n').slice(-3).sort(), [
    '1 passed, 2 failed',
    'page/broken FAILED; repeat it with: ./dev test page/broken',
    'unit/bad FAILED; repeat it with: ./dev test unit/bad',
  ]);
  assertPasses(checkout.run('./dev', ['test', 'gate']), /\n1 passed, 0 failed/);
  assertFails(checkout.run('./dev', ['test', 'long', 'c']), /no share 'c'. Shares: a b/);

  checkout.write({ 'good.c': 'no C' }); // the program of the earlier build still exists
  assertFails(checkout.run('./dev', ['test', 'good']), /1 passed, 1 failed\nunit\/good FAILED/);
});

test('dev_test__fails_for_a_file_without_tests', (t) => {
  const checkout = project(t);
  checkout.write({ 'clients/web/test/empty.test.mjs': '' });
  assertFails(checkout.run('./dev', ['test', 'clients/web/test/empty.test.mjs']), /reported no t/);
});

test('dev_test__ends_a_test_that_hangs', (t) => {
  const checkout = project(t);
  checkout.write({ 'clients/web/test/hangs.test.mjs': nodeTest('setInterval(() => {}, 100);') });
  const result = checkout.run('./dev', ['test', 'hangs'], { WEIR_TEST_LIMIT_S: '1' });
  assertFails(result, /not end within 1 s[^]*page\/hangs FAILED/);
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
  assertFails(build('1'.repeat(40)), /not in this checkout's history.*needs a full git clone/);
  checkout.write({ '.git/shallow': `${later}\n` });
  assertFails(build('1'.repeat(40)), /needs git fetch --unshallow/);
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
