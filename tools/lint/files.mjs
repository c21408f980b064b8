// Finds the source files and their languages. It needs neither a repository nor its history.
import { lstatSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { LintError, outputOf } from './run.mjs';

const FILES_SCRIPT = fileURLToPath(new URL('../dev/files.sh', import.meta.url));
const DATA_FOLDER = /(^|\/)(golden|corpus)\/|^jepsen\/store\//;
const LANGUAGE_BY_NAME = [
  [/\.[ch]$/, 'c'],
  [/\.([cm]?[jt]s|[jt]sx)$/, 'script'],
  [/\.(sh|bash)$/, 'shell'],
  [/\.(css|html|proto|cmake)$|(^|\/)CMakeLists\.txt$/, 'other'],
];
const LANGUAGE_BY_FIRST_LINE = [
  [/^#!.*\bnode\b/, 'script'],
  [/^#!.*\b(ba|da)?sh\b/, 'shell'],
];

/** The paths below the working directory. Untracked files count, and ignored ones do not. */
export async function projectFiles(...patterns) {
  const script = '. "$0" && project_files "$@"';
  const text = await outputOf('/bin/bash', ['-c', script, FILES_SCRIPT, ...patterns]);
  return text.split('\n').filter((path) => path !== '');
}

function languageOf(path) {
  for (const [pattern, language] of LANGUAGE_BY_NAME) {
    if (pattern.test(path)) return language;
  }
  const text = readFileSync(path, 'utf8');
  return LANGUAGE_BY_FIRST_LINE.find(([pattern]) => pattern.test(text))?.[1];
}

/** [{ path, language }] */
export async function sourceFiles() {
  const paths = await projectFiles();
  if (paths.length === 0) throw new LintError('git lists no files in this folder');
  return paths
    .filter((path) => !DATA_FOLDER.test(path) && lstatSync(path).isFile())
    .sort()
    .map((path) => ({ path, language: languageOf(path) }))
    .filter((file) => file.language !== undefined);
}
