// Three nodes go from 0.4 to 0.5 and on to this build, with and without the finalization of 0.5.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { Cluster, until, weir } from '../lib/cluster.mjs';
import { format4Program, releasedProgram } from '../lib/released.mjs';
import { setTiming } from '../lib/time/timing.mjs';

setTiming({ LOG_COMPARISON: 200 });

const DAY_MS = 86_400_000;
const PROGRAMS = { 0.4: format4Program(), 0.5: releasedProgram(), 0.6: weir };
const RULES = { 0.4: 14, 0.5: 15, 0.6: 16 };

/** A cluster that gets a user in each state, and must keep them all. */
class Site {
  users = [];

  static async start(t, version, nodeCount = 3) {
    const site = new Site();
    const prepare = (node) => void (node.program = PROGRAMS[version]);
    site.cluster = await Cluster.start('', undefined, nodeCount, { prepare });
    site.nodes = site.cluster.nodes;
    t.after(() => site.cluster.stop());
    await site.use(version);
    return site;
  }

  /** Restarts the nodes one after the other. */
  async install(version, nodes = this.nodes) {
    for (const node of nodes) {
      await node.kill('SIGTERM');
      node.program = PROGRAMS[version];
      node.start();
      await until(`${node.name} is ready`, () => node.get('/readyz'));
    }
  }

  /** Also waits until all nodes use exactly the fold rules of `version`. */
  async use(version) {
    this.users.push(`user${this.users.length}`);
    await this.cluster.user(this.users.at(-1));
    for (const node of this.nodes) {
      await until(`the users and the rules of ${version} at ${node.name}`, async () => {
        const { users } = await this.cluster.admin('GET', '/api/admin/users', undefined, node);
        assert.deepEqual(users.map(({ name }) => name).sort(), [...this.users].sort());
        assert.deepEqual(await node.rulesInUse(), [RULES[version]]);
        return true;
      });
    }
  }

  /** Waits until the nodes, and the status of their programs, report this. Returns the upgrade. */
  async reports(state, rollbackTo, nodes = this.nodes) {
    const isExpected = ({ upgrade }) => {
      assert.deepEqual([upgrade.state, upgrade.rollback_to], [state, rollbackTo]);
      return upgrade;
    };
    let upgrade;
    for (const node of nodes) {
      upgrade = await until(`a ${state} upgrade at ${node.name}`, async () => {
        isExpected(JSON.parse(run(node, 'cluster', 'status', '--json')));
        return isExpected(await this.cluster.admin('GET', '/api/admin/nodes', undefined, node));
      });
    }
    return upgrade;
  }

  /** Restarts the controller until `node` has that role. */
  async elect(node) {
    await until(`${node.name} as the controller`, async () => {
      const { partitions } = JSON.parse(await this.cluster.cli('cluster', 'status', '--json'));
      const { leader } = partitions.find(({ topic }) => topic === 'meta');
      const controller = this.nodes.find(({ name }) => name === leader);
      if (controller === node) return true;
      await controller.kill('SIGTERM');
      controller.start();
      await until(`${controller.name} is ready`, () => controller.get('/readyz'));
      return false;
    });
  }

  refusesFinalization() {
    return assert.rejects(this.cluster.cli('cluster', 'finalize', '--timeout', '60000'), {
      stderr: /node n\d runs an older version/,
    });
  }

  async finalize() {
    const output = await until('the finalization', () => this.cluster.cli('cluster', 'finalize'));
    assert.match(output, /Weir 0\.5 can't run on this data/);
    await this.reports('finalized', null);
    await this.use('0.6');
    await this.cluster.cli('group', 'create', 'pupils');
    assert.match(await this.cluster.cli('replay', '--verify'), / 0 different/);
  }

  finalizeWithProgramOf(version) {
    const node = { ...this.nodes[0], program: PROGRAMS[version] };
    return until(`the finalization of ${version}`, () => run(node, 'cluster', 'finalize'));
  }

  async assertRefusesFolder(version, needed) {
    const [node] = this.nodes;
    await node.kill('SIGTERM');
    assert.throws(() => run({ ...node, program: PROGRAMS[version] }, 'node'), {
      stderr: new RegExp(`needs Weir ${needed} or later`),
    });
    node.start();
    await until(`${node.name} is ready`, () => node.get('/readyz'));
  }
}

/** Runs a command of the node's own program. */
function run({ program, config }, ...args) {
  const options = { encoding: 'utf8', stdio: 'pipe', timeout: 60_000 };
  return execFileSync(program, [...args, '--config', config], options);
}

test('an upgrade from 0.4 that 0.5 has not finalized can return to both', async (t) => {
  const site = await Site.start(t, '0.4');
  await site.install('0.5');
  await site.reports('pending', '0.4');
  await site.use('0.4');

  await site.install('0.6', site.nodes.slice(0, 1));
  await site.refusesFinalization();
  await site.use('0.4');
  await site.install('0.6', site.nodes.slice(1, 2));
  const lastNodeMs = Date.now();
  await site.install('0.6', site.nodes.slice(2));
  const upgrade = await site.reports('pending', '0.4');
  assert.ok(upgrade.finalize_ms >= lastNodeMs + DAY_MS, 'the time on 0.5 does not count');
  await assert.rejects(site.cluster.cli('group', 'create', 'early'), { stderr: /finalize/ });
  await site.use('0.4');

  await site.install('0.5');
  await site.reports('pending', '0.4');
  await site.use('0.4');
  await site.install('0.6');
  await site.install('0.4');
  await site.use('0.4');

  await site.install('0.6');
  await site.finalize();
  await site.assertRefusesFolder('0.5', '0.6');
  await site.assertRefusesFolder('0.4', '0.6');
});

test('the only node does not finalize early because of its time on 0.5', async (t) => {
  const site = await Site.start(t, '0.4', 1);
  for (const version of ['0.5', '0.6', '0.5']) {
    await site.install(version);
    await site.reports('pending', '0.4');
  }
  const installedMs = Date.now();
  await site.install('0.6');
  assert.ok((await site.reports('pending', '0.4')).finalize_ms >= installedMs + DAY_MS);
});

test("0.5's command finalizes only 0.5, also if the nodes have skipped it", async (t) => {
  const site = await Site.start(t, '0.4', 1);
  await site.install('0.6');
  assert.match(await site.finalizeWithProgramOf('0.5'), /Weir 0\.4 can't run on this data/);
  await site.reports('pending', '0.5');
  await site.use('0.5');
  await site.assertRefusesFolder('0.4', '0.5');
  await site.install('0.5');
  await site.use('0.5');
});

test('a finalized cluster of 0.5 keeps its features, and offers no return to 0.4', async (t) => {
  const site = await Site.start(t, '0.5');
  const [newer, ...older] = site.nodes;
  await site.install('0.6', [newer]);
  for (const controller of [older[0], newer]) {
    await site.elect(controller);
    await site.reports('rolling', '0.5', [newer]);
    await site.reports('finalized', null, older);
    await site.refusesFinalization();
    await site.cluster.cli('group', 'create', `under ${controller.name}`);
    await site.use('0.5');
  }
  // It leads `meta`, but its rounds ask the older nodes nothing.
  const rounds = () => newer.metric('weir_log_comparisons_total');
  const earlier = await rounds();
  await until('a whole round of comparisons', async () => (await rounds()) >= earlier + 2);
  assert.equal(await newer.metric('weir_log_compared_bytes_total'), 0);
  await site.install('0.6', older);
  await site.finalizeWithProgramOf('0.5');
  await site.reports('pending', '0.5');
  await site.use('0.5');
  await site.assertRefusesFolder('0.4', '0.5');
  await site.finalize();
});
