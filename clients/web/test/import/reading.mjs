// Reads exports in tests as the screen does.
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { load } from '../load.mjs';

export const read = await load(['import/read/index.ts', 'import/read/dates.ts']);

export const scratch = fs.mkdtempSync(join(tmpdir(), 'weir-read-'));
process.on('exit', () => fs.rmSync(scratch, { recursive: true }));

/** Node 18 has no global File. */
export function chosen(path, content) {
  const names = { name: basename(path), webkitRelativePath: path, lastModified: 0 };
  return Object.assign(new Blob([content]), names);
}

export const fromDisk = (path) => chosen(basename(path), fs.readFileSync(path));

export async function readFiles(files, choices) {
  return read.readExport(await read.openExport(files), choices);
}

/** `files` has pairs of a path and its content. */
export function readFolder(files, choices) {
  return readFiles(
    files.map(([path, content]) => chosen(path, content)),
    choices,
  );
}

export const codes = ({ problems }) => problems.map((problem) => problem.code);

export const bytesOf = async (blob) => Buffer.from(await blob.arrayBuffer());

/** An MP4 file that has nothing but its duration, and the id of its video at the end. */
export function stub(id, seconds) {
  const boxes = Buffer.alloc(116);
  boxes.write('\0\0\0\x74moov\0\0\0\x6cmvhd', 'latin1');
  boxes.writeUInt32BE(1000, 28);
  boxes.writeUInt32BE(Math.round(seconds * 1000), 32);
  return Buffer.concat([boxes, Buffer.from(id)]);
}

/** The id in the stub that the video has got. */
export async function idInFile({ file }) {
  return file && (await bytesOf(await read.readWhole(file))).toString('utf8', 116);
}

export function video(number, title, more = {}) {
  const id = `vid${String(number).padStart(8, '0')}`;
  const date = new Date(Date.UTC(2019, 2, 4 + number, 5, 6)).toISOString();
  const { seconds = 10 } = more;
  return { id, title, date, privacy: 'public', seconds, bytes: stub(id, seconds), ...more };
}
