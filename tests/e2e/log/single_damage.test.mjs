// The only node starts by itself if no record is lost, and else follows
// docs/operating/disk-errors.md.
import assert from 'node:assert/strict';
import { cpSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { SMALL } from '../lib/recording.mjs';

let cluster, node;
const pathOf = (name) => join(node.dir, 'data', name);

before(async () => {
  cluster = await Cluster.startPlain(SMALL, undefined, 1);
  [node] = cluster.nodes;
  await cluster.user('ben');
  await cluster.channel('ada');
  await cluster.cli('sub', 'grant', 'ben', 'ada', '--tier=1', '--key=first');
});
after(() => cluster?.stop());

async function restartAfter(fault) {
  await node.kill('SIGTERM');
  await fault();
  node.start();
}

/** Waits for a problem of the kind `damage`. `code` is the command's exit status. */
const damageProblem = (subject) =>
  until(`damage in ${subject}`, async () => {
    const result = await cluster.run(node, 'cluster', 'status', '--json').catch((error) => error);
    const { problems } = JSON.parse(result.stdout);
    const problem = problems.find((one) => one.kind === 'damage' && one.subject === subject);
    return problem && { ...problem, code: result.code ?? 0 };
  });

const ledger = () => until('the ledger', () => cluster.cli('ledger', 'export'));

test('without its votes and a meta file, it starts and warns', async () => {
  const earlier = await ledger();
  await restartAfter(() => {
    rmSync(pathOf('votes'), { recursive: true });
    writeFileSync(pathOf('log/ledger-0/meta'), 'damaged');
  });
  await cluster.ready();
  assert.equal(await ledger(), earlier);
  await cluster.user('cem');
  assert.equal((await damageProblem('log')).failure, false);
});

test('a missing folder keeps its partition offline, until it is back', async () => {
  const earlier = await ledger();
  await restartAfter(() => renameSync(pathOf('log/ledger-0'), join(node.dir, 'ledger')));
  assert.equal((await damageProblem('records')).code, 1);
  const { stdout } = await cluster.run(node, 'log', 'describe').catch((error) => error);
  assert.match(stdout, /log\/ledger-0: its log is missing/);

  await restartAfter(() => {
    rmSync(pathOf('log/ledger-0'), { recursive: true });
    cpSync(join(node.dir, 'ledger'), pathOf('log/ledger-0'), { recursive: true });
  });
  await cluster.ready();
  assert.equal(await ledger(), earlier);
});

test('a recovery of the whole node keeps the view of a lost partition', async () => {
  const earlier = await ledger();
  await restartAfter(() => {
    const folder = pathOf('log/ledger-0');
    for (const name of readdirSync(folder)) if (name.endsWith('.log')) rmSync(join(folder, name));
  });
  await damageProblem('records');
  await restartAfter(() => cluster.run(node, 'cluster', 'recover', '--yes'));
  await cluster.ready();
  assert.equal(await ledger(), earlier);
  await cluster.cli('sub', 'grant', 'cem', 'ada', '--tier=1', '--key=second');
  const { problems } = JSON.parse(await cluster.cli('cluster', 'status', '--json'));
  assert.deepEqual(
    problems.filter(({ kind }) => kind === 'damage'),
    [],
  );
});
