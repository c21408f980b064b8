// Runs the commands of the installation guide, docs/operating/install.md, literally: they create a cluster of
// three machines.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { Child } from '../lib/child.mjs';
import { top, weir } from '../lib/cluster.mjs';

const guide = readFileSync(join(top, 'docs/operating/install.md'), 'utf8');

/** The commands of a section: its indented lines. */
function commands(heading) {
  const section = guide.split(/^## /m).find((s) => s.startsWith(`${heading}\n`));
  assert.ok(section, `docs/operating/install.md has a section "${heading}"`);
  return section.split('\n').filter((l) => l.startsWith('    ')).map((l) => `${l.slice(4)}\n`).join('');
}

test('the commands of the installation guide create a cluster', { timeout: 180_000 }, async () => {
  assert.equal(process.getuid(), 0, 'only root can install');
  const dir = mkdtempSync(join(tmpdir(), 'weir-install-'));
  try {
    writeFileSync(join(dir, 'prepare.sh'), commands('Prepare, on one machine'));
    writeFileSync(join(dir, 'install.sh'), commands('Install, on each machine'));
    writeFileSync(join(dir, 'check.sh'), commands('See that it works'));
    // All its processes and mounts end with it.
    // The first limit shows what was running.
    const child = new Child('timeout', ['--signal=KILL', '150', 'unshare', '--mount', '--net', '--pid', '--fork', '--kill-child', '--mount-proc',
      'bash', join(top, 'tests/e2e/lib/machines.sh'), dir, top]);
    const { code } = await child.ended;
    assert.equal(code, 0, child.out + child.err);
    const output = readFileSync(join(dir, 'check.out'), 'utf8');
    for (const n of ['n1', 'n2', 'n3']) assert.match(output, new RegExp(`^${n} .* up `, 'm'));
    assert.match(output, /all replicas are equal/);
    assert.match(output, /^live_alice_live_/m);
  } finally {
    rmSync(dir, { recursive: true, force: true });
  }
});

test('the smallest configuration of the guide starts a node with its page', { timeout: 60_000 }, async () => {
  const dir = mkdtempSync(join(tmpdir(), 'weir-smallest-'));
  try {
    const lines = guide.split('\n## ')[0].split('\n').filter((l) => l.startsWith('    '));
    assert.equal(lines.length, 4);
    writeFileSync(join(dir, 'weir.conf'), `${lines.join('\n')}\n`);
    // Its ports are free in a network namespace of its own. Root needs no user namespace for that.
    const user = process.getuid() === 0 ? [] : ['--map-root-user'];
    const child = new Child('unshare', [...user, '--net', '--pid', '--fork', '--kill-child', 'bash', '-c',
      `ip link set lo up; cd ${dir}; ${weir} node --config weir.conf & until curl -fs http://127.0.0.1:8080/; do sleep 0.2; done`]);
    const { code } = await child.ended;
    assert.equal(code, 0, child.out + child.err);
    assert.match(child.out, /<script/);
  } finally {
    rmSync(dir, { recursive: true, force: true });
  }
});

test('docs/operating/configuration.md lists the same options as the program', () => {
  const help = execFileSync(weir, ['node', '--help-config'], { encoding: 'utf8' });
  const rows = [...help.matchAll(/^(\S+)( \(repeated\))?\n {4}(.*)\n {4}takes (.*)$/gm)]
    .map(([, name, repeated = '', meaning, takes]) => `| \`${name}\`${repeated} | ${[meaning, takes].map((c) => c.replaceAll('|', '\\|')).join(' | ')} |`);
  const listed = readFileSync(join(top, 'docs/operating/configuration.md'), 'utf8').split('\n').filter((l) => /^\| `[a-z0-9]+\.[a-z_]+` ?[(|]/.test(l));
  assert.ok(rows.length > 0);
  assert.deepEqual(listed, rows);
});
