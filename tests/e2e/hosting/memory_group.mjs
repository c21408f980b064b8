// A real control group with a memory limit and without swap, in cgroup v1 or v2. Needs root.
import { execFileSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { until } from '../lib/cluster.mjs';

/** A chroot may have /sys without the control groups. The test's mounts end with its namespace. */
function mountHierarchy(isV1) {
  const folder = isV1 ? '/sys/fs/cgroup/memory' : '/sys/fs/cgroup';
  const mount = (type, ...args) => execFileSync('mount', ['--types', type, 'none', ...args]);
  if (existsSync(join(folder, 'cgroup.procs'))) return folder;
  if (isV1) {
    mount('tmpfs', '/sys/fs/cgroup');
    mount('cgroup', folder, '--options', 'memory', '--mkdir');
  } else {
    mount('cgroup2', folder);
  }
  return folder;
}

export function memoryGroup(limitBytes) {
  const ownInV1 = /:memory:(.*)/.exec(readFileSync('/proc/self/cgroup', 'utf8'))?.[1];
  // In v2, a group with processes can't have children with limits.
  const parent = mountHierarchy(ownInV1 !== undefined) + (ownInV1 ?? '');
  const folder = mkdtempSync(join(parent, 'weir-'));
  const field = (file, name) => {
    const text = readFileSync(join(folder, file), 'utf8');
    return Number(new RegExp(`^${name} (\\d+)`, 'm').exec(text)[1]);
  };
  const swap = join(folder, ownInV1 ? 'memory.swappiness' : 'memory.swap.max');
  writeFileSync(join(folder, ownInV1 ? 'memory.limit_in_bytes' : 'memory.max'), `${limitBytes}`);
  if (existsSync(swap)) writeFileSync(swap, '0');
  return {
    /** A process joins the group when its id is written to this file. */
    processes: join(folder, 'cgroup.procs'),
    /** Private and shared memory, which the kernel can't drop as it does cached files. */
    neededBytes: () =>
      field('memory.stat', ownInV1 ? 'rss' : 'anon') + field('memory.stat', 'shmem'),
    kills: () => field(ownInV1 ? 'memory.oom_control' : 'memory.events', 'oom_kill'),
    remove: () => until('an empty control group', () => rmdirSync(folder) ?? true),
  };
}
