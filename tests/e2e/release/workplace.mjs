// A folder and namespaces for the manual's commands. All ports are free there, and no process
// outlives them.
import assert from 'node:assert/strict';
import { mkdirSync, rmSync } from 'node:fs';
import { Child } from '../lib/child.mjs';
import { until } from '../lib/cluster.mjs';

export class Workplace {
  constructor(folder, env) {
    Object.assign(this, { folder, env });
  }

  async open() {
    rmSync(this.folder, { recursive: true, force: true });
    mkdirSync(this.folder);
    const init = 'ip link set lo up; echo ready; while :; do sleep 1000 & wait $!; done';
    const kinds = ['--net', '--pid', '--fork', '--kill-child', '--mount-proc'];
    this.namespaces = new Child('unshare', [...kinds, 'bash', '-ec', init]);
    await until('the namespaces', () => this.namespaces.out.includes('ready'));
  }

  /** The script must succeed. Returns its standard output. */
  async shell(script, folder = this.folder) {
    const of = `/proc/${this.namespaces.process.pid}`;
    const enter = [`-m${of}/ns/mnt`, `-n${of}/ns/net`, `-p${of}/ns/pid_for_children`];
    const args = [...enter, `-r${of}/root`, 'env', '-C', folder, 'bash', '-ec', script];
    const child = new Child('nsenter', args, { env: this.env });
    assert.equal((await child.ended).code, 0, `${script}\n${child.out}${child.err}`);
    return child.out;
  }

  async close() {
    this.namespaces.kill();
    await this.namespaces.ended;
    rmSync(this.folder, { recursive: true, force: true, maxRetries: 5 });
  }
}
