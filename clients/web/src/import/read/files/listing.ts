// One list of the chosen files, and of the entries of the ZIP files among them.
import { LIMITS } from '../limits';
import type { Problem, SourceFile } from '../types';
import { cleanPath, extensionOf, isLitter, isMedia, isOtherArchive, nameOf } from './names';
import { listZip } from './zip';

export interface Listing {
  files: SourceFile[];
  problems: Problem[];
}

const PART = /^(takeout-.+-)(\d{3})(?: ?\(\d+\))?\.zip$/i;
/** Takeout delivers a file that is larger than a part by itself, with a part's number. */
const SINGLE_PART = /-(\d{3})\.\w+$/;
const PRODUCT = /(?:^|\/)Takeout(?: \d+)?\/(?!Takeout\/)([^/]+)\//;

/** A name does not tell how many parts follow, so only gaps are found. */
function missingParts(names: string[]): Problem[] {
  const singles = new Set(names.filter(isMedia).map((n) => Number(SINGLE_PART.exec(n)?.[1])));
  const series = new Map<string, Set<number>>();
  for (const name of names) {
    const [, prefix, number] = PART.exec(name) ?? [];
    if (prefix) series.set(prefix, (series.get(prefix) ?? new Set<number>()).add(Number(number)));
  }
  const problems: Problem[] = [];
  for (const [prefix, numbers] of series) {
    const last = Math.max(...numbers);
    for (let number = 1; number < last && problems.length < 1000; number++) {
      if (numbers.has(number) || singles.has(number)) continue;
      const file = `${prefix}${String(number).padStart(3, '0')}.zip`;
      problems.push({ code: 'missing_part', file });
    }
  }
  return problems;
}

/** Takeout can also hold Photos and Drive, whose videos were never meant for a channel. */
function withoutOtherProducts(files: SourceFile[]): SourceFile[] {
  const isYouTube = (file: SourceFile) => /youtube/i.test(PRODUCT.exec(file.path)?.[1] ?? '');
  if (!files.some(isYouTube)) return files;
  return files.filter((file) => isYouTube(file) || !PRODUCT.test(file.path));
}

/** A folder can have a ZIP file beside its unpacked contents. */
function withoutCopies(files: SourceFile[]): SourceFile[] {
  const placeOf = (file: SourceFile) => `${file.path.split('/').slice(-2).join('/')}:${file.size}`;
  const unpacked = new Set(files.filter((f) => !f.archive && isMedia(f.name)).map(placeOf));
  const kept = files.filter((file) => !file.archive || !unpacked.has(placeOf(file)));
  return [...new Map(kept.map((file) => [file.id, file])).values()];
}

function plainFile(file: File, path: string): SourceFile {
  const id = `${path}:${file.size}:${file.lastModified}`;
  return { id, path, name: nameOf(path), size: file.size, content: file };
}

export async function listFiles(chosen: File[], signal?: AbortSignal): Promise<Listing> {
  if (chosen.length > LIMITS.entries) return { files: [], problems: [{ code: 'too_many_files' }] };
  const problems = missingParts(chosen.map((file) => file.name));
  const lists: SourceFile[][] = [];
  let room = LIMITS.entries - chosen.length;
  for (const file of chosen) {
    signal?.throwIfAborted();
    const path = cleanPath(file.webkitRelativePath || file.name);
    if (isLitter(path)) continue;
    if (isOtherArchive(path)) {
      problems.push({ code: 'not_zip', file: file.name });
    } else if (extensionOf(path) !== 'zip') {
      lists.push([plainFile(file, path)]);
    } else {
      const entries = await listZip(file, room);
      if (typeof entries === 'string') {
        problems.push({ code: entries, file: file.name });
        continue;
      }
      room -= entries.length;
      lists.push(entries.filter((entry) => !isLitter(entry.path)));
    }
  }
  const files = withoutCopies(withoutOtherProducts(lists.flat()));
  for (const file of files) {
    if (file.size === 0 && isMedia(file.name)) file.fault ??= 'damaged';
    const isNested = isOtherArchive(file.name) || extensionOf(file.name) === 'zip';
    if (isNested) problems.push({ code: 'not_zip', file: file.path });
  }
  // The result must not depend on the order in which a browser lists a folder.
  return { files: files.sort((a, b) => (a.id < b.id ? -1 : 1)), problems };
}
