// The commands of `weir backup`, with a key pair in the cluster's folder.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { Child } from './child.mjs';
import { until, weir } from './cluster.mjs';

export class Backup {
  /** `env` is added to the environment of its commands. */
  constructor(cluster, target, env = {}) {
    Object.assign(this, { cluster, target, env });
    this.key = join(cluster.dir, 'backup.key');
  }

  keygen() {
    return this.cluster.cli('backup', 'keygen', this.key);
  }

  /** Starts `weir backup COMMAND TARGET`. */
  start(command, ...options) {
    const config = ['--config', this.cluster.nodes[0].config];
    const args = ['backup', command, this.target, ...config, ...options];
    return new Child(weir, args, { env: { ...process.env, ...this.env } });
  }

  /** Resolves with { code, out, err }. */
  async attempt(command, ...options) {
    const child = this.start(command, ...options);
    const { code } = await child.ended;
    return { code, out: child.out, err: child.err };
  }

  /** The command must succeed. Resolves with its JSON. */
  async must(command, ...options) {
    const { code, out, err } = await this.attempt(command, '--json', ...options);
    assert.equal(code, 0, err);
    return JSON.parse(out);
  }

  once(...options) {
    return this.must('run', '--once', ...options);
  }

  verify() {
    return this.must('verify', '--key', this.key);
  }

  /** Resolves when a running backup has everything up to now. */
  current() {
    const now = Date.now();
    return until('a pass', async () => (await this.must('list')).newest_ms >= now, 60_000, 300);
  }
}
