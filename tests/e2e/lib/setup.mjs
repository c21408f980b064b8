// A machine for `weir init` and `weir join`: a folder and free ports of this one.
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Child } from './child.mjs';
import { freePorts, until, weir } from './cluster.mjs';

const PORTS = ['http', 'rtmp', 'peer', 'broker', 'internal'];

function hasEnded(pid) {
  try {
    return /\) Z /.test(readFileSync(`/proc/${pid}/stat`, 'utf8'));
  } catch {
    return true;
  }
}

export class Machine {
  /** It is cleared away after the test `t`. `morePorts`: such as 'https'. */
  static async create(t, morePorts = []) {
    const names = [...PORTS, ...morePorts];
    const ports = await freePorts(names.length);
    const m = new Machine();
    m.ports = Object.fromEntries(names.map((name, i) => [name, ports[i]]));
    m.dir = mkdtempSync(join(tmpdir(), 'weir-setup-'));
    m.config = join(m.dir, 'weir.conf');
    m.http = `http://127.0.0.1:${m.ports.http}`;
    const portOptions = names.flatMap((name) => ['--port', `${name}=${m.ports[name]}`]);
    m.options = ['--host', '127.0.0.1', ...portOptions, '--config', m.config];
    t.after(async () => {
      await m.stop();
      rmSync(m.dir, { recursive: true, force: true });
    });
    return m;
  }

  /** Runs `weir init` or `weir join`. Resolves with { code, out, err }. */
  async setUp(command, ...args) {
    const child = new Child(weir, [command, ...this.options, ...args]);
    return { ...(await child.ended), out: child.out, err: child.err };
  }

  /** The same for other commands, with their standard input. */
  async cli(args, input = '') {
    const child = new Child(weir, [...args, '--config', this.config], { stdio: 'pipe' });
    child.stdin.on('error', () => {}).end(input);
    return { ...(await child.ended), out: child.out, err: child.err };
  }

  read(name) {
    return readFileSync(join(this.dir, name), 'utf8');
  }

  /** Kills the node that runs in its data folder. */
  async stop() {
    const pid = existsSync(join(this.dir, 'data/lock')) && Number(this.read('data/lock'));
    if (!pid || hasEnded(pid)) return;
    if (!readFileSync(`/proc/${pid}/cmdline`, 'utf8').includes(this.config)) return;
    process.kill(pid, 'SIGKILL');
    await until('the end of the node', () => hasEnded(pid));
  }
}
