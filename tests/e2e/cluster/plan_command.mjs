// The case of `weir plan` in commands.test.mjs.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Child } from '../lib/child.mjs';
import { top, weir } from '../lib/cluster.mjs';

export async function checkPlan(run, cluster) {
  const plan = (...args) => run(...args, { config: [] });
  const small = ['--streams', '5', '--viewers', '1,000'];
  const { machines, configuration, busy_cores: busy } = JSON.parse(await plan(...small, '--json'));
  assert.deepEqual([machines.length, machines[0].count], [1, 1]);
  assert.match(await plan(...small), /^all roles +1 .*^First limit: /ms);

  const large = JSON.parse(await plan('--streams', '2k', '--viewers', '200k', '--json'));
  const [log, front, relay] = large.machines;
  assert.deepEqual([log.configuration, front.configuration], [['node.home = no'], []]);
  assert.match(relay.configuration.join(), /^relay.processes = \d+$/);
  assert.doesNotMatch(large.configuration.join(), /relay.processes|node.home/);
  assert.equal(front.instances + 1, Math.ceil(large.layout.front_nodes / front.count));

  const [costs, config] = [join(cluster.dir, 'costs.txt'), join(cluster.dir, 'planned.conf')];
  const changed = (await plan('--show-costs')).replace(/(ladder_cores +)\S+/, '$1 4');
  writeFileSync(costs, `\ufeff${changed.replaceAll('\n', '\r\n')}`);
  const slower = JSON.parse(await plan(...small, '--costs', costs, '--json')).busy_cores;
  assert.deepEqual([slower.encoding > busy.encoding, slower.log], [true, busy.log]);
  const always = JSON.parse(await plan(...small, '--costs', costs, '--always', '--json'));
  assert.equal(always.busy_cores.encoding, 5 * 4);
  const faster = JSON.parse(await plan(...small, '--speed', '2', '--json'));
  const percent = (part) => Math.round((100 * faster.busy_cores[part]) / busy[part]);
  assert.deepEqual([faster.speed, percent('encoding')], [2, 50]);
  const speeds = ['--speed=2', '--encoding-speed=4', '--json'];
  const { encoding_speed: speed, busy_cores: cores } = JSON.parse(await plan(...small, ...speeds));
  assert.deepEqual([speed, cores.log < faster.busy_cores.log], [4, true]);
  assert.equal(Math.round((100 * cores.encoding) / busy.encoding), 25);
  const whole = JSON.parse(await plan(...small, '--no-budget', '--json'));
  assert.ok(whole.busy_cores.encoding > busy.encoding);
  const budgetLines = (lines) => lines.filter((line) => line.includes('encode_budget'));
  assert.deepEqual(budgetLines(configuration), ['media.encode_budget = auto']);
  assert.deepEqual(budgetLines(whole.configuration), ['media.encode_budget = no']);
  assert.match(await plan(...small, '--top', '900'), /^Top stream: 900 viewers$/m);
  assert.match(await plan(...small, '--nodes=4', '--relays=2'), /^log, front +4 .*\nrelay +2 /m);
  assert.deepEqual(large.pictures, { count: 400_000, bytes: 200_000 * (10_600 + 15_000) });

  const unfounded = { name: cluster.nodes[0].name, dir: join(cluster.dir, 'planned') };
  writeFileSync(config, cluster.configOf(unfounded, configuration.join('\n')));
  assert.match((await cluster.run({ config }, 'node', '--check')).stdout, /: good, /);
  const docs = new Child(process.execPath, [join(top, 'tools/docs'), '--check'], { stdio: 'pipe' });
  await docs.ended;
  assert.equal(docs.err, '');
  assert.doesNotMatch(docs.out, /sizing|costs/, 'the docs show the figures of this program');

  const refusals = [
    [['--streams', '5'], 2, /give --streams and --viewers/],
    [[...small, '--users', '100.000'], 2, /--users: '100.000' is not a whole number/],
    [[...small, '--users', '100.000 '], 2, /is not a whole number/],
    [[...small, '--ladder', '101%'], 2, /--ladder must be from 0 to 100 %/],
    [[...small, '--top', '2k'], 2, /--top is more than --viewers/],
    [[...small, '--top', '1'], 2, /--top must be at least \d+/],
    [[...small, '--measure', '--speed', '2'], 2, /either --measure or --speed/],
    [[...small, '--measure', '--encoding-speed', '2'], 2, /either --measure or --encoding-speed/],
    [[...small, '--nodes', '2', '--redundant'], 2, /--redundant needs at least three/],
    [[...small, '--relays', '2'], 2, /--relays needs --nodes/],
    [['--streams=1', '--viewers=100k', '--nodes=6', '--relays=1'], 1, /relays are too few/],
    [[...small, '--costs', config], 2, /planned.conf:1: no cost 'node.name'/],
    [['--streams', '10M', '--viewers', '1000M'], 1, /does not fit into one cluster/],
    [['--streams', '5k', '--viewers', '1M', '--nodes', '3'], 1, /cluster is too small/],
  ];
  for (const [args, code, message] of refusals) {
    const child = new Child(weir, ['plan', ...args], { stdio: 'pipe' });
    assert.equal((await child.ended).code, code, child.err);
    assert.match(child.err, message);
  }
}
