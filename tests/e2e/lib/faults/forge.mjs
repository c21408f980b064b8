// Faults that no checksum shows, as after faulty memory, and how an operator sees their repair.
import assert from 'node:assert/strict';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { until } from '../cluster.mjs';

/** Exchanging these two texts changes no CRC-32C of the bytes around them. */
export const GENUINE = 'hhhhhhhhhhhh';
export const FORGED = 'olloohnmjllh';

/** Replaces the text in a stopped node's replica. */
export function forge(node, partition, from = GENUINE, to = FORGED) {
  const folder = join(node.dir, 'data/log', partition);
  let replaced = 0;
  for (const name of readdirSync(folder).filter((file) => file.endsWith('.log'))) {
    const content = readFileSync(join(folder, name));
    const at = content.indexOf(from);
    if (at < 0) continue;
    content.write(to, at);
    writeFileSync(join(folder, name), content);
    replaced++;
  }
  assert.equal(replaced, 1);
}

export const logOf = (node) => readFileSync(node.log, 'utf8');

/** The problems of the kind `damage` in `weir cluster status`. */
export async function damageOf(cluster) {
  const { stdout } = await cluster.cli('cluster', 'status', '--json').then(
    (text) => ({ stdout: text }),
    (failure) => failure,
  );
  return JSON.parse(stdout).problems.filter(({ kind }) => kind === 'damage');
}

export const untilDamage = (cluster, subject) =>
  until(`the problem ${subject}`, async () =>
    (await damageOf(cluster)).find((problem) => problem.subject === subject),
  );

/** The status, the doctor, the admin screen's data and the alerts' metric name the damage. */
export async function assertShown(cluster, files) {
  const problem = await untilDamage(cluster, files);
  const node = cluster.nodes.find(({ name }) => name === problem.node);
  assert.ok((await node.metric(`weir_disk_damage_total{files="${files}"}`)) > 0);
  const words = problem.text.split(' (')[0];
  const doctor = await cluster.run(node, 'doctor', 'cluster').catch((failure) => failure);
  assert.ok(doctor.stdout.replace(/\s+/g, ' ').includes(`${node.name}: ${words}`), doctor.stdout);
  const { nodes } = await cluster.admin('GET', '/api/admin/nodes');
  const shown = nodes.find(({ name }) => name === node.name);
  assert.ok(shown.problems.some(({ text }) => text.startsWith(words)));
  return node;
}
