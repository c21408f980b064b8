// Podman with storage, networks and settings of its own. It needs root, and the network and mount
// namespaces that ./dev test gives each file. It never contacts a registry.
import assert from 'node:assert/strict';
import { execFile, execFileSync } from 'node:child_process';
import { chownSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { networkInterfaces, tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { top, until } from './cluster.mjs';

const run = promisify(execFile);

export const ARCHIVE = process.env.WEIR_IMAGE ?? join(top, 'build/image/weir.docker.tar');

// Capabilities and the seccomp profile stay Podman's defaults. Containers stay in the cgroup and
// within the limits of the test, so that it also runs in a chroot or another container.
const settings = (dir) => `
[containers]
cgroups = "disabled"
log_driver = "k8s-file"
default_ulimits = ["nofile=4096:4096", "nproc=4096:4096"]
[engine]
runtime = "crun"
cgroup_manager = "cgroupfs"
events_logger = "file"
pull_policy = "never"
lock_type = "file"
image_copy_tmp_dir = "${dir}"
[network]
network_backend = "netavark"
network_config_dir = "${dir}/networks"
`;

const storage = (dir) => `
[storage]
driver = "overlay"
graphroot = "${dir}/storage"
runroot = "/run/containers/storage"
`;

export class Podman {
  static async open(archive = ARCHIVE) {
    assert.deepEqual(Object.keys(networkInterfaces()), ['lo'], 'run this with ./dev test, as root');
    const podman = new Podman();
    const dir = mkdtempSync(join(process.env.WEIR_E2E_DIR ?? tmpdir(), 'weir-image-'));
    mkdirSync(join(dir, 'networks'));
    writeFileSync(join(dir, 'containers.conf'), settings(dir));
    writeFileSync(join(dir, 'storage.conf'), storage(dir));
    // An overlay can't be on another one, such as the /tmp of a container.
    execFileSync('mount', ['--mkdir', '-t', 'tmpfs', 'storage', join(dir, 'storage')]);
    execFileSync('mount', ['-t', 'tmpfs', 'run', '/run']);
    execFileSync('mount', ['-t', 'cgroup2', 'cgroup2', '/sys/fs/cgroup']);
    podman.dir = dir;
    podman.env = {
      ...process.env,
      CONTAINERS_CONF: join(dir, 'containers.conf'),
      CONTAINERS_STORAGE_CONF: join(dir, 'storage.conf'),
    };
    await podman.command('load', '--input', archive);
    return podman;
  }

  /** Resolves with the standard output. */
  async command(...args) {
    const { stdout } = await run('podman', args, { env: this.env, maxBuffer: 1 << 26 });
    return stdout.trim();
  }

  /** A new folder that only `user` can write to. */
  folder(name, user) {
    const path = join(this.dir, name);
    mkdirSync(path, { mode: 0o755 });
    chownSync(path, user, user);
    return path;
  }

  async inspect(name) {
    return JSON.parse(await this.command('inspect', name))[0];
  }

  async logs(name) {
    const { stdout, stderr } = await run('podman', ['logs', name], {
      env: this.env,
      maxBuffer: 1 << 26,
    });
    return stdout + stderr;
  }

  logged(name, pattern) {
    const find = async () => pattern.exec(await this.logs(name));
    return until(`${pattern} in the log of ${name}`, find, 180_000, 1000);
  }

  /** Like `podman exec`, which enters the wrong root folder when the test runs in a chroot. */
  async exec(name, ...command) {
    const { State, Config } = await this.inspect(name);
    const [user, group = '0'] = Config.User.split(':');
    const place = ['-t', State.Pid, '-m', '-n', '-p', '-u', '-r', '-w', '-S', user, '-G', group];
    const { stdout } = await run('nsenter', [...place, 'env', '-i', ...Config.Env, ...command]);
    return stdout.trim();
  }

  /** ./dev test keeps the logs if a test has failed. */
  async close() {
    const names = await this.command('ps', '--all', '--format', '{{.Names}}');
    for (const name of process.env.WEIR_E2E_LOGS ? names.split('\n').filter(Boolean) : []) {
      writeFileSync(join(process.env.WEIR_E2E_LOGS, `${name}.log`), await this.logs(name));
    }
    await this.command('rm', '--all', '--force', '--time', '0');
    await run('umount', ['--lazy', join(this.dir, 'storage')]);
    rmSync(this.dir, { recursive: true, force: true });
  }
}
