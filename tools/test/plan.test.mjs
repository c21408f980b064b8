// The check of tests/plan.txt, and the tests that CI selects from it.
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { assertFails, assertPasses, project } from './project.mjs';

const GATE = ['lint', 'page', 'unit', 'tsan', 'fuzz', 'jepsen'].map((kind) => `${kind}/* 1\n`);
const PLAN = `[gate]\n${GATE.join('')}
[first]
e2e/a/one 10
[second]
e2e/b/log 100 - alone log/
e2e/b/net 100 - - net/
e2e/b/edited 100
`;

function planned(t) {
  const checkout = project(t);
  checkout.write({ 'tests/plan.txt': PLAN, 'log/a.c': '', 'net/a.c': '' });
  for (const name of PLAN.match(/e2e\S+/g)) checkout.write({ [`tests/${name}.test.mjs`]: '' });
  return checkout;
}

test('plan__has_every_test_once', (t) => {
  const checkout = planned(t);
  const check = (plan) => {
    checkout.write({ 'tests/plan.txt': plan });
    return checkout.run('tools/dev/one_test.sh', ['lint/plan']);
  };
  assertPasses(check(PLAN), /0 findings/);
  assertPasses(check(PLAN.trim().replaceAll('\n', '\r\n')), /0 findings/);
  assertFails(check(`${PLAN}e2e/a/one 1`), /e2e\/a\/one has two rows/);
  assertFails(check(PLAN.replace('alone', 'lonely')), /not 'lonely'/);
  assertFails(check(PLAN.replace('one 10', 'one')), /expected seconds/);
  assertFails(check(PLAN.replace('100 - alone', '100 alone')), /expected CPU seconds/);

  checkout.write({
    'tests/e2e/c/d/new.test.mjs': '',
    'tests/e2e/a/typed.test.ts': '',
    'tests/unit/test_lost.c': '',
  });
  const result = check(`${PLAN}e2e/a/gone 1 - - moved/\ne2e/a/* 1\n[empty]`);
  assertFails(result, /e2e\/a\/\* has a row/);
  assertFails(result, /the share empty has no tests/);
  assertFails(result, /e2e\/c\/d\/new is neither in the gate nor in a share/);
  assertFails(result, /e2e\/a\/gone has a row, but there is no such test/);
  assertFails(result, /no path begins with moved\//);
  assertFails(result, /no kind of test runs tests\/e2e\/a\/typed/);
  assertFails(result, /no test compiles tests\/unit\/test_lost/);
});

test('names__a_folder_wins_over_a_file_of_another_folder', (t) => {
  const checkout = planned(t);
  checkout.write({ 'tests/e2e/b/a.test.mjs': '' });
  const listed = (name) => checkout.run('./dev', ['test', '--list', name]).stdout.match(/^\S+/gm);
  assert.deepEqual(listed('e2e/a'), ['e2e/a/one']);
  assert.deepEqual(listed('a'), ['e2e/b/a']);
});

test('sanitized__files_without_a_row_run_only_by_name', (t) => {
  const checkout = planned(t);
  checkout.write({ 'tests/plan.txt': `${PLAN}sanitized/b/net 1\n` });
  const listed = (name) =>
    checkout.run('./dev', ['test', '--list', name]).stdout.match(/(?<=^sanitized\/)\S+/gm);
  assert.deepEqual(listed('long'), ['b/net']);
  assert.deepEqual(listed('sanitized'), ['a/one', 'b/edited', 'b/log', 'b/net']);
});

test('ci__drops_no_test_until_the_base_moves', (t) => {
  const checkout = planned(t);
  const list = () => checkout.run('./dev', ['test', '--list', 'ci']);
  const selectedAfter = (files) => {
    checkout.write(files);
    checkout.commit();
    const result = list();
    assertPasses(result, /^lint\/clang-tidy-changed .*\njepsen\/log /m);
    return result.output.match(/(?<=^e2e\/)\S+/gm).sort();
  };
  assert.deepEqual(selectedAfter({ '.ci/base': checkout.commit() }), ['a/one']);
  assert.deepEqual(selectedAfter({ 'net/a.c': 'a' }), ['a/one', 'b/net']);
  const edits = { 'log/a.c': 'a', 'tests/e2e/b/edited.test.mjs': 'a' };
  assert.deepEqual(selectedAfter(edits), ['a/one', 'b/edited', 'b/net']);
  assertPasses(list(), /left out for time: e2e\/b\/log\n/);
  const reordered = PLAN.replace('[first]', '[new]\n[first]');
  assert.ok(selectedAfter({ 'tests/plan.txt': reordered }).includes('a/one'));
  selectedAfter({ 'tests/plan.txt': PLAN });

  const moveBase = () => selectedAfter({ '.ci/base': checkout.git('rev-parse', 'HEAD') });
  assert.deepEqual(moveBase(), ['b/edited', 'b/log', 'b/net']);
  assert.deepEqual(moveBase(), ['a/one']);
  checkout.git('update-ref', 'refs/remotes/origin/main', checkout.released);
  assertFails(list(), /has not passed CI/);
  checkout.write({ '.ci/base': '1'.repeat(40) });
  assertFails(list(), /names no commit of this history/);
});

test('ci__runs_the_first_share_in_a_copy_without_history', (t) => {
  const checkout = planned(t);
  const assertRunsFirstShare = () =>
    assertPasses(checkout.run('./dev', ['test', '--list', 'ci']), /^e2e\/a\/one [^]*lacks the h/m);
  checkout.write({ '.ci/base': '1'.repeat(40) });
  rmSync(join(checkout.folder, '.git'), { recursive: true });
  assertRunsFirstShare();
  checkout.git('init', '--quiet');
  checkout.commit();
  assertRunsFirstShare();
});

test('ci__builds_no_second_release_for_changes', (t) => {
  const selected = (flagOfShare) => {
    const checkout = planned(t);
    const plan = PLAN.replace('one 10', `one 10 - ${flagOfShare}`)
      .replace('log 100 - alone', 'log 1 - format3')
      .replace('net 100 - -', 'net 1 - released');
    checkout.write({ 'tests/plan.txt': plan });
    checkout.write({ '.ci/base': checkout.commit(), 'log/a.c': 'a', 'net/a.c': 'a' });
    const { stdout } = checkout.run('./dev', ['test', '--list', 'ci']);
    return stdout.match(/(?<=^e2e\/)\S+/gm).sort();
  };
  assert.deepEqual(selected('-'), ['a/one', 'b/net']);
  assert.deepEqual(selected('format3'), ['a/one', 'b/log']);
  assert.deepEqual(selected('format2'), ['a/one']);
});
