// Runs the linters on the new files of the checkout in the working directory, for `./dev lint`.
//
//   main.mjs --released COMMIT [--since COMMIT] [--build FOLDER] [--fix] [--list]
//            [--skip LINTER] [LINTER...]
//
// Exit status: 0 without findings, 1 with findings, 2 when a linter could not run.
import { parseArgs } from 'node:util';
import { changedSince } from './changed.mjs';
import { checkClangTidy } from './clang_tidy.mjs';
import { newSourceFiles } from './files.mjs';
import { LintError } from './run.mjs';
import { checkEslint, checkPrettier, checkShell } from './scripts.mjs';
import { checkColumns, checkConditionals } from './text.mjs';

// Linters that can change files come first.
const LINTERS = {
  eslint: { languages: ['script'], check: checkEslint },
  prettier: { languages: ['script'], check: checkPrettier },
  shellcheck: { languages: ['shell'], check: checkShell },
  columns: { languages: ['c', 'script', 'shell', 'other'], check: checkColumns },
  conditionals: { languages: ['c'], check: checkConditionals },
  'clang-tidy': { languages: ['c'], check: checkClangTidy },
};

function readArguments() {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      released: { type: 'string' },
      since: { type: 'string' },
      build: { type: 'string', default: 'build-lint' },
      fix: { type: 'boolean', default: false },
      list: { type: 'boolean', default: false },
      skip: { type: 'string', multiple: true, default: [] },
    },
  });
  if (!values.released) throw new LintError('--released COMMIT is missing');
  const known = Object.keys(LINTERS);
  for (const name of [...positionals, ...values.skip]) {
    if (!known.includes(name)) throw new LintError(`no linter '${name}': ${known.join(', ')}`);
  }
  const names = positionals.length > 0 ? positionals : known;
  return { ...values, names: names.filter((name) => !values.skip.includes(name)) };
}

async function main() {
  const options = readArguments();
  let files = await newSourceFiles(options.released);
  if (options.since) files = await changedSince(options.since, files);
  if (options.list) {
    files.forEach((file) => console.log(file.path));
    return 0;
  }
  let status = 0;
  for (const name of options.names) {
    const { languages, check } = LINTERS[name];
    const paths = files.filter((file) => languages.includes(file.language)).map((f) => f.path);
    const findings = paths.length > 0 ? await check(paths, options) : [];
    findings.forEach((finding) => console.log(finding));
    console.log(`${name}: ${paths.length} new files, ${findings.length} findings`);
    if (findings.length > 0) status = 1;
  }
  return status;
}

try {
  process.exitCode = await main();
} catch (error) {
  console.error('lint:', error instanceof LintError ? error.message : error);
  process.exit(2);
}
