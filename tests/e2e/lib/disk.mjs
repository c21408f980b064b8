// Separate disks for nodes: ext4 images on loop devices. They can be stuck or slow (frozen: every
// write and sync waits), or fail. To fail, the image is sparse on a tmpfs that is filled: the loop
// device can't store new blocks, and returns EIO.
import { execFile, execFileSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';

const run = (...argv) => execFileSync(argv[0], argv.slice(1), { stdio: 'pipe' });
const later = promisify(execFile);

export class Disk {
  /** Creates an image in `folder` and mounts it at `at`; only root may. */
  static make(folder, at, mib) {
    const disk = new Disk();
    Object.assign(disk, {
      folder,
      at,
      image: join(folder, 'image'),
      frozen: false,
      slow: undefined,
    });
    mkdirSync(folder, { recursive: true });
    mkdirSync(at, { recursive: true });
    try {
      run('mount', '-t', 'tmpfs', '-o', `size=${mib}M`, 'weir-test', folder);
      run('truncate', '-s', `${mib}M`, disk.image);
      run('mkfs.ext4', '-q', '-F', disk.image);
      run('mount', '-o', 'loop', disk.image, at);
    } catch (e) {
      disk.close();
      throw new Error(`this test needs root and loop devices: ${e.message}`);
    }
    return disk;
  }

  freeze() {
    run('fsfreeze', '-f', this.at);
    this.frozen = true;
  }

  thaw() {
    if (this.frozen) run('fsfreeze', '-u', this.at);
    this.frozen = false;
  }

  /** From now on, each write waits for up to `ms`. */
  slowDown(ms) {
    let going = true;
    const cycle = async () => {
      while (going) {
        await later('fsfreeze', ['-f', this.at]);
        this.frozen = true;
        await new Promise((done) => setTimeout(done, ms));
        await later('fsfreeze', ['-u', this.at]);
        this.frozen = false;
      }
    };
    const ended = cycle();
    this.slow = () => {
      going = false;
      return ended;
    };
  }

  async speedUp() {
    await this.slow?.();
    this.slow = undefined;
  }

  /** Ends a stall or slowness. */
  async restore() {
    await this.speedUp();
    this.thaw();
  }

  /** From now on, blocks that were never written can't be written. */
  fail() {
    try {
      run('dd', 'if=/dev/zero', `of=${join(this.folder, 'filler')}`, 'bs=64k');
    } catch {
      // full, as intended
    }
  }

  close() {
    this.thaw();
    for (const at of [this.at, this.folder]) {
      try {
        run('umount', '-l', at);
      } catch {
        // was not mounted
      }
    }
  }
}
