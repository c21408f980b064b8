// One node and its backup go from a release to this build, back, and forward to the finalization.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { inspect, launch, openAs } from '../lib/browser.mjs';
import { Cluster, until, weir } from '../lib/cluster.mjs';
import { Member, OPEN_SITE } from '../lib/members.mjs';
import { upgradeReaches } from '../lib/released.mjs';
import { Backup } from '../lib/restore.mjs';

const DAY_MS = 86_400_000;
const DELAY = 'cluster.finalize_after_ms';
let released, version, isOf04;
let cluster, node, backup, browser, oldRules, boss, beforeFinalization;

const runReleased = (...args) => execFileSync(released, args, { encoding: 'utf8', stdio: 'pipe' });
const doctor = () => cluster.cli('doctor', 'cluster');
const exported = () => boss.must('GET', '/api/me/export');
const grant = (user) => cluster.cli('sub', 'grant', user, 'boss', '--tier', '1', '--key', user);
const keepRecords = () => cluster.cli('topic', 'defaults', '--set', 'retention.ms=-1');

async function restartWith(program) {
  await node.kill('SIGTERM');
  node.program = program;
  node.start();
  await cluster.settled();
}

function setDelayLine(line) {
  const others = readFileSync(node.config, 'utf8').replace(new RegExp(`^.*${DELAY}.*\n`, 'm'), '');
  writeFileSync(node.config, others);
  appendFileSync(node.config, `${line}\n`);
}

async function restore(t, program, args) {
  const prepare = (one) => void (one.program = program);
  const restored = await backup.restore({ nodes: 1, args, prepare });
  t.after(() => restored.stop());
  return restored;
}

async function startEverything() {
  const prepare = (one) => (one.program = released);
  cluster = await Cluster.start(OPEN_SITE, undefined, 1, { prepare });
  [node] = cluster.nodes;
  oldRules = await node.newestRules();
  boss = await Member.streamer(cluster, 'boss');
  await cluster.admin('PUT', '/api/admin/users/boss/role', { role: 'operator' });
  backup = await Backup.make(cluster, cluster.dir);
  runReleased('backup', 'run', backup.target, '--once', '--config', node.config);
  browser = await launch();
}

async function stopEverything() {
  await browser?.close();
  await cluster?.stop();
}

const steps = [];
const step = (name, run) => steps.push({ name, run });

/** Adds the steps as tests. A test file calls it once. */
export function testRollbackTo(program, itsVersion) {
  [released, version] = [program, itsVersion];
  // 0.4 lacks the option for the delay, complete exports, and defaults for topics.
  isOf04 = version === '0.4';
  before(startEverything);
  after(stopEverything);
  for (const { name, run } of steps) test(name, run);
}

step('the status, the doctor and the admin screen show the pending upgrade', async (t) => {
  const startedMs = Date.now();
  await restartWith(weir);
  const upgrade = await upgradeReaches(cluster, 'pending');
  assert.ok(
    upgrade.finalize_ms >= startedMs + DAY_MS && upgrade.finalize_ms <= Date.now() + DAY_MS,
  );
  assert.equal(upgrade.rollback_to, version);
  const words = new RegExp(`you can roll back to ${version}[^]*Weir finalizes it `);
  assert.match(await cluster.cli('cluster', 'status'), words);
  assert.match(await doctor(), words);
  const page = await openAs(t, browser, node, boss, '/-/admin/nodes');
  await page.getByText(words).waitFor();
  await inspect(page, 'pending-upgrade');
  assert.deepEqual(await node.rulesInUse(), [oldRules]);
  assert.equal(Boolean((await exported()).incomplete), isOf04);
});

step('an option disables the delay, and the release restores the backup', async () => {
  setDelayLine(`${DELAY} = 0`);
  await restartWith(weir);
  assert.equal((await upgradeReaches(cluster, 'pending')).finalize_ms, null);
  const refused = /\S+ would refuse the option \S+/.exec(await doctor())?.[0];
  assert.equal(refused, isOf04 ? `0.4 would refuse the option ${DELAY}` : undefined);
  await Member.join(cluster, 'early');
  await grant('early');
  await cluster.cli('topic', 'create', 'audit');
  if (isOf04) await assert.rejects(keepRecords(), { stderr: /weir cluster finalize/ });
  else await keepRecords();
  await backup.pass();
  setDelayLine(`#since 0.5: ${DELAY} = 48h`);
  assert.doesNotMatch(await doctor(), /would refuse/);
  await node.kill('SIGTERM');
  const config = `${cluster.dir}/copy.conf`;
  writeFileSync(config, `node.data = ${cluster.dir}/copy\n`);
  assert.equal(JSON.parse(runReleased(...backup.restoreArgs(config, '--json'))).restored, true);
});

step('the release runs on the data folder, and continues the backup', async () => {
  await restartWith(released);
  assert.match(runReleased('sub', 'list', '--config', node.config), /early/);
  runReleased('backup', 'run', backup.target, '--once', '--config', node.config);
  runReleased('backup', 'verify', backup.target, '--key', backup.key);
  await assert.rejects(cluster.cli('cluster', 'finalize'), { stderr: /n1 runs an older version/ });
});

step('the second upgrade gets the whole delay, which then finalizes it', async () => {
  const startedMs = Date.now();
  await restartWith(weir);
  await until('the new wait', async () => {
    return (await upgradeReaches(cluster, 'pending')).finalize_ms >= startedMs + 2 * DAY_MS;
  });
  await backup.pass();
  beforeFinalization = new Date();
  setDelayLine(`${DELAY} = 1s`);
  await restartWith(weir);
  await upgradeReaches(cluster, 'finalized');
  assert.ok((await node.rulesInUse())[0] > oldRules);
  assert.doesNotMatch(await cluster.cli('cluster', 'status'), /roll back/);
  await Member.join(cluster, 'late');
  await grant('late');
  await keepRecords();
  setDelayLine(`${DELAY} = 48h`);
  await backup.pass();
});

step('the release refuses the finalized data folder', async () => {
  await node.kill('SIGTERM');
  setDelayLine(`#since 0.5: ${DELAY} = 48h`);
  const options = { encoding: 'utf8', stdio: 'pipe', timeout: 30_000 };
  assert.throws(() => execFileSync(released, ['node', '--config', node.config], options), {
    stderr: /needs Weir 0\.6 or later/,
  });
  node.start();
  await cluster.settled();
  await until('a complete export', async () => !(await exported()).incomplete);
});

step('the release runs a restore to a time before the finalization', async (t) => {
  const restored = await restore(t, released, ['--time', beforeFinalization.toISOString()]);
  const [copy] = restored.nodes;
  assert.deepEqual(await copy.rulesInUse(), [oldRules]);
  assert.match(runReleased('replay', '--verify', '--config', copy.config), / 0 different/);
  assert.match(runReleased('topic', 'list', '--config', copy.config), /^audit .*retention.ms=-1/m);
  const { balanced, entries } = await restored.admin('GET', '/api/admin/ledger/check');
  assert.deepEqual({ balanced, entries }, { balanced: true, entries: 2 });
  await copy.kill('SIGTERM');
  copy.program = weir;
  copy.start();
  await upgradeReaches(restored, 'pending');
});

step('a restore of the newest state is finalized', async (t) => {
  await upgradeReaches(await restore(t, weir, []), 'finalized');
});
