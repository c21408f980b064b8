// The timers of 0.4 and of this version take turns during a rolling upgrade.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { Authority } from '../lib/authority.mjs';
import { Child } from '../lib/child.mjs';
import { Cluster, until, weir } from '../lib/cluster.mjs';
import { format4Program } from '../lib/released.mjs';
import { NAME, served } from './certified_site.mjs';

const NAMES = [NAME, 'www.example.org'];
const DUE = [-65, 25];

/** Runs the command of the node's version. */
async function https(node, ...words) {
  const places = ['--config', node.config, '--dir', join(node.dir, 'acme')];
  const child = new Child(node.program, ['https', ...words, ...places]);
  assert.equal((await child.ended).code, 0, child.out + child.err);
  return child.out;
}

test('both versions renew for all nodes, with the same names and authority', async (t) => {
  const options = { https: true, prepare: (node) => (node.program = format4Program()) };
  const cluster = await Cluster.start(`site.url = https://${NAME}`, undefined, 3, options);
  t.after(() => cluster.stop());
  const [upgraded, released] = cluster.nodes;
  const ca = await Authority.start(released, 'authority');
  const timer = (node) => https(node, NAME, '--keep-names');
  async function renews(node) {
    assert.match(await timer(node), /new certificate, used by 3 of 3/);
    const { names, serialNumber } = ca.certificates.at(-1);
    assert.deepEqual(names, NAMES);
    for (const each of cluster.nodes) {
      await until('the renewal', async () => (await served(each)).serialNumber === serialNumber);
    }
  }
  ca.validity = DUE;
  await https(released, ...NAMES, ...ca.options);
  await upgraded.kill('SIGTERM');
  upgraded.program = weir;
  upgraded.start();
  await cluster.settled();

  await renews(upgraded);
  ca.resolve = () => cluster.nodes.map((node) => new URL(node.inner).host);
  await renews(released);
  ca.validity = [0, 90];
  await renews(upgraded);
  for (const node of cluster.nodes) assert.match(await timer(node), /present certificate/);
});
