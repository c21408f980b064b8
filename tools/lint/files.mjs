// Finds the new source files: those that are not files of the released commit, also after a move.
import { lstatSync, readFileSync } from 'node:fs';
import { LintError, outputOf, run } from './run.mjs';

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
const DIFF_OPTIONS = ['-r', '-z', '--name-status', '--find-renames', '-l0', '--diff-filter=DR'];

/** The lines or zero-terminated fields that git prints. */
export async function git(args, input) {
  const text = await outputOf('git', args, input);
  return text.split(/[\0\n]/).filter((field) => field !== '');
}

async function requireHistory(released) {
  const { status, stderr } = await run('git', ['merge-base', '--is-ancestor', released, 'HEAD']);
  if (status !== 0) {
    throw new LintError(
      `the released commit ${released} is not in this checkout's history, so new files are ` +
        `unknown. Use a full clone (git fetch --unshallow). ${stderr.trim()}`,
    );
  }
}

// The fields are "D path" and "R<similarity> from to". A diff never has a path both as the source
// and as the target of a rename, so the order within one diff does not matter.
function applyChanges(paths, fields) {
  let i = 0;
  while (i < fields.length) {
    const isRename = fields[i++].startsWith('R');
    const wasReleased = paths.delete(fields[i++]);
    if (isRename) {
      const target = fields[i++];
      if (wasReleased) paths.add(target);
    }
  }
}

// Follows one commit at a time. A single diff would lose a file that was moved and later changed.
async function releasedPaths(released) {
  const paths = new Set(await git(['ls-tree', '-r', '-z', '--name-only', released]));
  const commits = [
    ...(await git(['rev-parse', `${released}^{commit}`])),
    ...(await git(['rev-list', '--first-parent', '--reverse', `${released}..HEAD`])),
  ];
  const pairs = commits.slice(1).map((commit, i) => `${commit} ${commits[i]}\n`);
  const diffTree = ['diff-tree', '--stdin', '--no-commit-id', ...DIFF_OPTIONS];
  applyChanges(paths, await git(diffTree, pairs.join('')));
  applyChanges(paths, await git(['diff-index', ...DIFF_OPTIONS, 'HEAD']));
  return paths;
}

function languageOf(path) {
  for (const [pattern, language] of LANGUAGE_BY_NAME) {
    if (pattern.test(path)) return language;
  }
  const text = readFileSync(path, 'utf8');
  return LANGUAGE_BY_FIRST_LINE.find(([pattern]) => pattern.test(text))?.[1];
}

/** [{ path, language }] below the working directory. Untracked files count, ignored ones do not. */
export async function newSourceFiles(released) {
  await requireHistory(released);
  const exempt = await releasedPaths(released);
  const paths = await git(['ls-files', '-z', '--cached', '--others', '--exclude-standard']);
  if (paths.length === 0) throw new LintError('git lists no files in this folder');
  return [...new Set(paths)]
    .filter((path) => !exempt.has(path) && !DATA_FOLDER.test(path))
    .filter((path) => lstatSync(path, { throwIfNoEntry: false })?.isFile())
    .sort()
    .map((path) => ({ path, language: languageOf(path) }))
    .filter((file) => file.language !== undefined);
}
