// The columns of the matrix: what happens to one file or folder of a stopped node.
import { execFileSync } from 'node:child_process';
import { existsSync, fstatSync, openSync, readdirSync, readFileSync } from 'node:fs';
import { closeSync, rmSync, truncateSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { preloading } from '../lib/child.mjs';

const BLOCK_BYTES = 4096;

export const isFolder = (path) => path.endsWith('/');

/** All files and folders of a data folder, sorted. The folder itself is `/`. */
export function pathsIn(data, folder = '') {
  const below = readdirSync(join(data, folder), { withFileTypes: true }).flatMap((entry) =>
    entry.isDirectory() ? pathsIn(data, `${folder}${entry.name}/`) : folder + entry.name,
  );
  return [folder || '/', ...below.sort()];
}

export function copy(from, to) {
  rmSync(to, { recursive: true, force: true });
  execFileSync('cp', ['-aT', '--sparse=always', from, to]);
}

/** A position with data, because most of a reserved file is zeros. The first and the last byte are
 * each chosen a quarter of the time: headers and the newest record have rules of their own. */
function positionIn(file, random) {
  const bytes = readFileSync(file);
  const used = [];
  for (let at = 0; at < bytes.length; at++) if (bytes[at] !== 0) used.push(at);
  const share = Math.min(Math.max(2 * random() - 0.5, 0), 1);
  return used[Math.round(share * (used.length - 1))] ?? 0;
}

function overwrite(file, at, bytes) {
  const fd = openSync(file, 'r+');
  writeSync(fd, bytes, 0, Math.min(bytes.length, fstatSync(fd).size - at), at);
  closeSync(fd);
}

const hasBytes = ({ path, data }) => !isFolder(path) && readFileSync(join(data, path)).length > 0;

/** A fault at one position of a file. */
const inFile = (harm) => ({
  fits: hasBytes,
  inject(target) {
    const file = join(target.data, target.path);
    const at = positionIn(file, target.random);
    return { detail: `byte ${at}`, onlyAt: at, ...harm(file, at, target) };
  },
});

/** Its suffix or else its name, without numbers. */
const typeOf = (path) => path.split(/[/.]/).at(-1).replace(/\d+/g, '');

/** A file that is never rewritten has no older copy. It gets an older file of its kind, from the
 * same node: a node rightly refuses the identity of another instance. */
function olderOf({ path, data, old, kind }) {
  const folder = path.replace(/[^/]*$/, '');
  const isOlder = (other) =>
    isFolder(other) || !readFileSync(join(old, other)).equals(readFileSync(join(data, path)));
  if (existsSync(join(old, path))) return isOlder(path) ? path : undefined;
  const isAlike = (other) => kind.path.test(other) && typeOf(other) === typeOf(path);
  const relatives = pathsIn(old).filter((other) => isAlike(other) && isOlder(other));
  const scope = path.startsWith('log/') ? folder : (/^instance-\d+\//.exec(path)?.[0] ?? '');
  const isNear = (other) => other.startsWith(scope);
  return relatives.filter(isNear).at(-1);
}

/** `fits` says whether a path can have the fault. `inject` may return a `detail` for the report,
 * `onlyAt` if it harms one block, the node's `env`, and a function that `ends` the fault. */
export const FAULTS = {
  'flipped bit': inFile((file, at) => overwrite(file, at, Buffer.of(readFileSync(file)[at] ^ 4))),

  'zeroed block': inFile((file, at) =>
    overwrite(file, at - (at % BLOCK_BYTES), Buffer.alloc(BLOCK_BYTES)),
  ),

  truncated: inFile((file, at) => {
    truncateSync(file, at);
    return { onlyAt: undefined };
  }),

  missing: {
    fits: () => true,
    inject: ({ path, data }) => rmSync(join(data, path), { recursive: true }),
  },

  'older copy': {
    fits: (target) => olderOf(target) !== undefined,
    inject(target) {
      const older = olderOf(target);
      copy(join(target.old, older), join(target.data, target.path));
      return older === target.path ? {} : { detail: `from ${older}` };
    },
  },

  'bad sector': inFile((file, at, { library }) => {
    const fd = openSync(file, 'r');
    const { dev, ino } = fstatSync(fd, { bigint: true });
    const env = { ...preloading(library), WEIR_BAD_SECTOR: `${dev} ${ino} ${at}` };
    return { env, ends: () => closeSync(fd) };
  }),
};
