// Which jobs ./dev test runs at once. The schedule is driven by hand here, and starts no program.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assertPasses, nodeTest, project } from './project.mjs';

// Each argument ends a job, with "NAME" or "NAME=CPU_SECONDS". A line lists the jobs that started.
const DRIVER = `
  set -euo pipefail
  . tools/dev/common.sh
  . tools/dev/test.sh
  jobs_max() { echo 2; }
  can_isolate() { [ -z "\${NO_NAMESPACES:-}" ]; }
  packages_need() { :; }
  start_job() { printf '%s ' "$1@$2"; }
  read_plan
  collect_needs "\${ROWS[@]}"
  schedule_jobs "\${ROWS[@]}"
  admit_jobs
  for ended in "$@"; do
    echo
    job=\${ended%=*}
    [ "$job" != "$ended" ] || ended==\${CPU_OF[$job]:-1}
    release_job "$job" passed $((10 * \${ended#*=}))
    admit_jobs
  done`;

/** The jobs that start at the beginning and after each end, as "NAME@NICENESS". */
function starts(t, rows, ends, env = {}) {
  const checkout = project(t);
  checkout.write({ 'tests/plan.txt': `[gate]\n${rows.join('\n')}\n` });
  const surroundings = { WEIR_TEST_LOAD: '', WEIR_E2E_AWAY: '', ...env };
  const result = checkout.run('bash', ['-c', DRIVER, 'driver', ...ends], surroundings);
  assert.equal(result.status, 0, result.output);
  return result.stdout.split('\n').map((line) => line.trim());
}

test('schedule__fills_the_cores_by_cpu_time_with_the_longest_first', (t) => {
  const rows = ['page/short 10 5', 'page/busy 80 120', 'page/calm 100 25', 'page/quiet 90 9'];
  assert.deepEqual(starts(t, rows, ['prepare/web_modules', 'page/quiet', 'page/busy']), [
    'prepare/web_modules@0',
    'page/calm@0 page/quiet@0 page/busy@0',
    '',
    'page/short@0',
  ]);
});

test('schedule__starts_fewer_tests_on_a_slower_machine', (t) => {
  const rows = ['page/first 100 200', ...['a', 'b', 'c', 'd'].map((name) => `page/${name} 10 5`)];
  const afterFirst = (cpu) => starts(t, rows, ['prepare/web_modules', `page/first=${cpu}`]).at(-1);
  assert.equal(afterFirst(200), 'page/a@0 page/b@0 page/c@0 page/d@0');
  assert.equal(afterFirst(460), 'page/a@0 page/b@0');
});

test('schedule__builds_and_computes_at_a_low_priority_beside_other_kinds', (t) => {
  const rows = ['page/a 10 1', ...['x', 'y', 'z'].map((name) => `unit/${name} 9 9 idle`)];
  assert.deepEqual(starts(t, rows, ['prepare/web_modules', 'prepare/units', 'unit/x']), [
    'prepare/web_modules@10 prepare/units@10',
    'page/a@0',
    'unit/x@19 unit/y@19',
    'unit/z@19',
  ]);
});

test('schedule__only_idle_tests_run_beside_one_that_is_alone', (t) => {
  const rows = ['page/a 10 1', 'unit/b 10 1', 'unit/lone 1 1 alone', 'unit/x 1 1 idle'];
  assert.deepEqual(
    starts(t, rows, ['prepare/web_modules', 'prepare/units', 'page/a', 'unit/lone']).slice(1),
    ['page/a@0', 'unit/x@19', 'unit/lone@0', 'unit/b@0'],
  );
});

test('schedule__end_to_end_tests_take_turns_without_namespaces', (t) => {
  const rows = ['e2e/a/one 10 1', 'e2e/a/two 9 1'];
  const steps = ['prepare/e2e_modules', 'prepare/page', 'prepare/program'];
  assert.equal(starts(t, rows, steps).at(-1), 'e2e/a/one@0 e2e/a/two@0');
  assert.equal(starts(t, rows, steps, { NO_NAMESPACES: '1' }).at(-1), 'e2e/a/one@0');
});

test('dev_test__runs_tests_together_and_reports_progress', (t) => {
  const checkout = project(t);
  const meet = (own, other) => `fs.writeFileSync('${own}', ''); return new Promise((done) => {
    const timer = setInterval(() => fs.existsSync('${other}') && done(clearInterval(timer)), 20);
  });`;
  const isIdle = "if (os.getPriority() !== 19) throw new Error('not idle');";
  checkout.write({
    'clients/web/test/one.test.mjs': nodeTest(meet('one', 'two')),
    'clients/web/test/two.test.mjs': nodeTest(meet('two', 'one')),
    'clients/web/test/low.test.mjs': `import os from 'node:os';\n${nodeTest(isIdle)}`,
    'tests/plan.txt': '[gate]\npage/low 1 1 idle\n\n[a]\npage/one 600 50 - net/\npage/two 600\n',
  });
  const result = checkout.run('./dev', ['test', 'one', 'two', 'low'], { WEIR_TEST_LOAD: '' });
  assertPasses(result, /0 of 3 done, 0 failed, after \d+ s; about \d+ (s|min) left[^]*3 passed/);

  checkout.write({
    'build/test-times': 'page/one 700 9\npage/two 500 8\nunit/slow 30 20\nunit/quick 1 0\n',
    'tests/plan.txt': '[gate]\nunit/* 1\n\n[a]\npage/one 600 50 - net/\npage/two 600\npage/x 5\n',
  });
  assertPasses(checkout.run('./dev', ['test', '--update-plan']), /rows have no CPU time/);
  assert.equal(
    checkout.run('cat', ['tests/plan.txt']).stdout.replace(/ +/g, ' '),
    '[gate]\nunit/* 1\nunit/slow 30 20\n\n[a]\npage/one 600 9 - net/\npage/two 500 8\npage/x 5\n',
  );
});

const afterPlan = (checkout, script) =>
  checkout.run('bash', ['-c', `${DRIVER.split('collect_needs')[0]}${script}`]);

test('progress__counts_a_test_that_has_not_started', (t) => {
  const checkout = project(t);
  checkout.write({ 'tests/plan.txt': '[gate]\npage/short 5 1\npage/long 400 1\n' });
  assertPasses(afterPlan(checkout, 'schedule_jobs "${ROWS[@]}"; seconds_left'), /^400$/m);
});

test('start__names_the_missing_history_before_any_build', (t) => {
  const checkout = project(t);
  checkout.write({ 'tests/plan.txt': '[a]\npage/old 5 1 format4\npage/new 5 1\n' });
  const warning = (name) => afterPlan(checkout, `warn_of_missing_releases ${name}`);
  assertPasses(warning('page/old'), /needs a full git clone[^]*the others still run/);
  assert.equal(warning('page/new').output, '');
});
