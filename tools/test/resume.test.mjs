// An interrupted ./dev test long continues where it stopped.
import assert from 'node:assert/strict';
import { readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { assertFails, exitWith, nodeTest, project } from './project.mjs';

// The run's folder is named after the runner's process.
const INTERRUPT = `if (fs.existsSync('build/interrupt')) {
  process.kill(Number(process.env.WEIR_RUN.split('/').at(-1)), 'SIGTERM');
  setInterval(() => {}, 100);
}`;
const FAIL_ONCE = `if (!fs.existsSync('build/failed')) {
  fs.writeFileSync('build/failed', '');
  throw new Error('planted');
}`;

const testFile = (name, body = '') => ({
  [`clients/web/test/${name}.test.mjs`]: nodeTest(
    `fs.appendFileSync('build/trace', '${name} '); ${body}`,
  ),
});

/** Its tests run one at a time: first, flaky, last. */
function longProject(t) {
  const checkout = project(t);
  checkout.write({
    ...testFile('first'),
    ...testFile('flaky', FAIL_ONCE),
    ...testFile('last', INTERRUPT),
    'tests/plan.txt': '[a]\npage/first 3 1 alone\npage/flaky 2 1 alone\npage/last 1 1 alone\n',
  });
  const path = (name) => join(checkout.folder, 'build', name);
  const run = ({ interrupt, env, shares = ['a'] } = {}) => {
    checkout.write({ 'build/trace': '', 'build/interrupt': '' });
    if (!interrupt) rmSync(path('interrupt'));
    const result = checkout.run('./dev', ['test', 'long', ...shares], env);
    return { ...result, ran: readFileSync(path('trace'), 'utf8').trim() };
  };
  return { checkout, run, path };
}

test('long__continues_and_keeps_a_failure', (t) => {
  const { run, path } = longProject(t);
  assertFails(run({ interrupt: true }), /interrupted in page\/last/);

  const continued = run();
  assert.equal(continued.ran, 'last');
  assertFails(continued, /planted[^]*\n2 passed, 1 failed\npage\/flaky FAILED/);
  assert.deepEqual(readdirSync(path('test-results')), []);
  assert.equal(run().ran, 'first flaky last');
});

test('long__takes_more_shares_than_a_file_name_holds', (t) => {
  const { run } = longProject(t);
  const shares = Array(200).fill('a');
  run({ interrupt: true, shares });
  assert.equal(run({ shares }).ran, 'last');
});

test('long__runs_again_what_has_changed', (t) => {
  const { checkout, run } = longProject(t);
  const interrupt = true;
  run({ interrupt });
  checkout.write(testFile('first', '/* edited */'));
  assert.equal(run({ interrupt }).ran, 'first last');
  checkout.write({ 'good.c': exitWith(2) });
  assert.equal(run({ interrupt }).ran, 'first flaky last');
  assert.equal(run({ interrupt, env: { WEIR_E2E_DELAY_MS: '7' } }).ran, 'first flaky last');
});

test('long__keeps_no_result_of_a_test_that_saw_an_edit', (t) => {
  const { checkout, run } = longProject(t);
  const editAndUndo = "fs.writeFileSync('good.c', fs.readFileSync('good.c'));";
  checkout.write(testFile('flaky', editAndUndo));
  run({ interrupt: true });
  assert.equal(run().ran, 'flaky last');
});

test('long__is_not_disturbed_by_another_run_of_the_same_test', (t) => {
  const { checkout, run } = longProject(t);
  const runAgain = `if (!process.env.IS_INNER) {
    const env = { ...process.env, IS_INNER: '1', NODE_TEST_CONTEXT: undefined };
    execFileSync('./dev', ['test', 'page/flaky'], { env });
    throw new Error('outer');
  }`;
  const path = 'clients/web/test/flaky.test.mjs';
  const text = testFile('flaky', runAgain)[path];
  checkout.write({ [path]: `import { execFileSync } from 'node:child_process';\n${text}` });
  const result = run();
  assert.equal(result.ran, 'first flaky flaky last');
  assertFails(result, /\n2 passed, 1 failed\n/);
});
