// Simulates the power loss of a disk. The node's ext4 is on a loop device (inner), whose file is on
// a second ext4 on a second loop device (outer). Writes to the first stay in the page cache of the
// second until they are flushed, as in a real disk's cache. At a power loss the outer image has the
// flushed data (and some written back by chance), and the inner file all written data. Each sector
// in which they differ may or may not have survived.
import { execFileSync } from 'node:child_process';
import {
  closeSync,
  existsSync,
  fsyncSync,
  linkSync,
  mkdirSync,
  openSync,
  readFileSync,
  readSync,
  readdirSync,
  renameSync,
  rmSync,
  unlinkSync,
  writeSync,
} from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { preloading } from './child.mjs';
import { weir } from './cluster.mjs';

const run = (...argv) => execFileSync(argv[0], argv.slice(1), { stdio: 'pipe' });
const quietly = (...argv) => {
  try {
    run(...argv);
  } catch {
    // was not mounted
  }
};
const CHUNK = 1 << 20;
const SECTOR = 512;
// ext4 writes its superblock in place, and does not mount when only one of its two sectors has arrived.
const SUPERBLOCK_AT = 1024;

export class PowerDisk {
  /** Mounts the disk at `at`; only root may. `folder` becomes a tmpfs. */
  static make(folder, at, mib) {
    const d = new PowerDisk();
    Object.assign(d, {
      folder,
      at,
      mib,
      outer: join(folder, 'outer'),
      copy: join(folder, 'copy'),
      below: join(folder, 'below'),
      then: join(folder, 'then'),
    });
    mkdirSync(folder, { recursive: true });
    mkdirSync(at, { recursive: true });
    try {
      run('mount', '-t', 'tmpfs', '-o', `size=${mib * 3 + 64}M`, 'weir-power', folder);
      for (const dir of [d.below, d.then]) mkdirSync(dir);
      run('truncate', '-s', `${mib + 48}M`, d.outer);
      run('mkfs.ext4', '-q', '-F', '-O', '^has_journal', d.outer);
      run('mount', '-o', 'loop,noatime', d.outer, d.below);
      d.inner = join(d.below, 'inner');
      run('dd', 'if=/dev/zero', `of=${d.inner}`, 'bs=1M', `count=${mib}`, 'conv=fsync');
      run('mkfs.ext4', '-q', '-F', '-E', 'nodiscard', d.inner); // holes would be filled later, and this change of the outer ext4 can be half flushed
      d.mount();
    } catch (e) {
      d.close();
      throw new Error(`this test needs root and loop devices: ${e.message}`);
    }
    return d;
  }

  mount() {
    run('mount', '-o', 'loop,commit=300', this.inner, this.at); // its journal is written only on a sync
    mkdirSync(join(this.at, 'kept'), { recursive: true });
  }

  /** Makes sure that the mount is gone: a namespace elsewhere on this machine with a copy of it
   * would continue to write (`unshare -m` in ./dev keeps ours private). */
  unmount() {
    run('umount', this.at);
    for (let i = 0; run('losetup', '-j', this.inner).length > 0; i++) {
      if (i === 50) throw new Error(`${this.at} is still mounted elsewhere`);
      run('sleep', '0.1');
    }
  }

  /** Copies of the flushed and of the written data, from the same moment: there are no writes in
   * between. */
  picture() {
    const device = run('losetup', '-n', '-O', 'NAME', '-j', this.inner)
      .toString()
      .trim()
      .split('\n')[0];
    const writes = () =>
      readFileSync(`/sys/block/${basename(device)}/stat`, 'utf8')
        .trim()
        .split(/\s+/)
        .slice(4, 7)
        .join(' ');
    for (let before; before !== writes();) {
      before = writes();
      run('cp', '--sparse=always', this.outer, this.copy);
      run('cp', '--sparse=always', this.inner, join(this.folder, 'written'));
    }
  }

  /** Cuts the power, after all processes have died: each unflushed sector survives with the
   * probability `keeps`. Returns the number of unflushed sectors. */
  cut(keeps) {
    this.picture();
    this.unmount(); // writes from now on are too late
    run('mount', '-o', 'loop,ro', this.copy, this.then);
    const n = this.mix(join(this.then, 'inner'), join(this.folder, 'written'), keeps);
    run('umount', this.then);
    unlinkSync(this.copy);
    unlinkSync(join(this.folder, 'written'));
    this.mount();
    return n;
  }

  /** Writes the `flushed` data and some of the `written` data into the inner file. */
  mix(flushed, written, keeps) {
    const a = Buffer.alloc(CHUNK),
      b = Buffer.alloc(CHUNK),
      now = Buffer.alloc(CHUNK);
    const [fa, fb, out] = [openSync(flushed), openSync(written), openSync(this.inner, 'r+')];
    let differ = 0;
    for (let at = 0; at < this.mib << 20; at += CHUNK) {
      readSync(fa, a, 0, CHUNK, at);
      readSync(fb, b, 0, CHUNK, at);
      if (!a.equals(b)) {
        for (let s = 0, end; s < CHUNK; s = end) {
          end = s + (at + s === SUPERBLOCK_AT ? 2 * SECTOR : SECTOR);
          if (a.compare(b, s, end, s, end) === 0) continue;
          differ++;
          if (Math.random() < keeps) b.copy(a, s, s, end);
        }
      }
      readSync(out, now, 0, CHUNK, at);
      if (!a.equals(now)) writeSync(out, a, 0, CHUNK, at);
    }
    fsyncSync(out);
    for (const fd of [fa, fb, out]) closeSync(fd);
    return differ;
  }

  close() {
    for (const at of [this.at, this.then, this.below, this.folder]) quietly('umount', '-l', at);
  }
}

/** Undoes changes of names that were not synced, except for the first few in each folder
 * (tests/power/names.c logs them). Returns their number. */
export function loseNames(log, keeps) {
  const ops = [];
  const pending = new Map(); // by folder
  for (const line of existsSync(log) ? readFileSync(log, 'utf8').split('\n').slice(0, -1) : []) {
    const [n, what, ...args] = line.split(' ');
    if (what === 'sync') {
      const [folder, upto] = args;
      pending.set(
        folder,
        (pending.get(folder) ?? []).filter((op) => op.n > Number(upto)),
      );
    } else {
      const op = { n: Number(n), what, args };
      const folder = dirname(what === 'rename' ? args[1] : args[0]);
      pending.set(folder, [...(pending.get(folder) ?? []), op]);
    }
  }
  let n = 0;
  for (const list of pending.values()) {
    n += list.length;
    const first = list.findIndex(() => Math.random() >= keeps);
    if (first >= 0) ops.push(...list.slice(first));
  }
  const isFree = (path) => existsSync(dirname(path)) && !existsSync(path);
  const back = (kept, path) =>
    kept !== '-' && existsSync(kept) && isFree(path) && linkSync(kept, path);
  for (const { what, args } of ops.sort((a, b) => b.n - a.n)) {
    const [path, to] = args;
    if (what === 'create') {
      rmSync(path, { recursive: true, force: true });
    } else if (what === 'unlink') {
      back(args[1], path);
    } else if (existsSync(to)) {
      renameSync(to, path);
      back(args[2], to);
    }
  }
  return n;
}

/** Deletes the files kept for undoing changes. */
export function forgetKept(at) {
  for (const name of readdirSync(join(at, 'kept'))) unlinkSync(join(at, 'kept', name));
}

/** Before the node's first start. The caller closes the disk. */
export function givePowerDisk(node, folder, mib) {
  const at = join(node.dir, 'disk');
  const library = join(dirname(weir), 'libweir_names.so');
  node.disk = PowerDisk.make(join(folder, `${node.name}.power`), at, mib);
  node.names = join(folder, `${node.name}.names`);
  node.env = { ...preloading(library), WEIR_NAMES_LOG: node.names, WEIR_NAMES_DIR: at };
  node.data = join(at, 'data');
  node.cluster.rewrite(node, node.cluster.extraConfig);
  return node.disk;
}

/** Of all nodes at once. Returns how many sectors and names were not synced. */
export async function powerFails(cluster, keeps) {
  await Promise.all(cluster.nodes.map((node) => node.kill()));
  const lost = { sectors: 0, names: 0 };
  for (const { disk, names } of cluster.nodes) {
    lost.sectors += disk.cut(keeps);
    lost.names += loseNames(names, keeps);
    forgetKept(disk.at);
  }
  return lost;
}
