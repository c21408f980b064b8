// Runs the linters on the files of the checkout in the working directory, for `./dev lint`.
//
//   main.mjs [--since COMMIT [--includers N]] [--part K/N] [--build FOLDER] [--fix] [--list]
//            [--skip LINTER] [LINTER...]
//
// Exit status: 0 without findings, 1 with findings, 2 when a linter could not run.
import { parseArgs } from 'node:util';
import { changedSince } from './changed.mjs';
import { checkClangTidy } from './clang_tidy.mjs';
import { dropExemptions, readExemptions } from './exempt.mjs';
import { sourceFiles } from './files.mjs';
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
      since: { type: 'string' },
      includers: { type: 'string', default: 'Infinity' },
      part: { type: 'string', default: '1/1' },
      build: { type: 'string', default: 'build-lint' },
      fix: { type: 'boolean', default: false },
      list: { type: 'boolean', default: false },
      skip: { type: 'string', multiple: true, default: [] },
    },
  });
  if (!(Number(values.includers) >= 0)) throw new LintError('--includers: expected a number');
  const known = Object.keys(LINTERS);
  for (const name of [...positionals, ...values.skip]) {
    if (!known.includes(name)) throw new LintError(`no linter '${name}': ${known.join(', ')}`);
  }
  const names = positionals.length > 0 ? positionals : known;
  return { ...values, names: names.filter((name) => !values.skip.includes(name)) };
}

/** Every N-th file, from the K-th on. So the N parts have all files, and take about as long. */
function partOf(files, part) {
  const [k, n] = (/^(\d+)\/(\d+)$/.exec(part) ?? []).slice(1).map(Number);
  if (!(k >= 1 && k <= n)) throw new LintError('--part: expected K/N, with K from 1 to N');
  return files.filter((_, i) => i % n === k - 1);
}

function pathsFor(name, files) {
  const { languages } = LINTERS[name];
  return files.filter((file) => languages.includes(file.language)).map((file) => file.path);
}

// An exemption is stale if its file is gone, or if the file is among `selected` and is clean.
async function staleExemptions(name, exemptions, all, selected, options) {
  const stale = [];
  for (const exemption of exemptions) {
    if (!all.includes(exemption.path)) {
      stale.push({ ...exemption, reason: `is no file that ${name} checks` });
    } else if (selected.includes(exemption.path)) {
      const findings = await LINTERS[name].check([exemption.path], { ...options, fix: false });
      if (findings.length === 0) stale.push({ ...exemption, reason: `passes ${name}` });
    }
  }
  return stale;
}

/** Prints the findings of one linter, and returns their number. */
async function lint(name, allFiles, selectedFiles, options) {
  const exemptions = readExemptions(Object.keys(LINTERS)).filter(({ linter }) => linter === name);
  const exempt = new Set(exemptions.map(({ path }) => path));
  const selected = pathsFor(name, selectedFiles);
  const paths = selected.filter((path) => !exempt.has(path));
  const findings = paths.length > 0 ? await LINTERS[name].check(paths, options) : [];

  const all = pathsFor(name, allFiles);
  const stale = await staleExemptions(name, exemptions, all, selected, options);
  if (options.fix) {
    dropExemptions(stale);
  } else {
    for (const { place, path, reason } of stale) {
      findings.push(`${place}: ${path} ${reason}, so remove this line (./dev lint --fix)`);
    }
  }

  findings.forEach((finding) => console.log(finding));
  console.log(`${name}: ${paths.length} files, ${findings.length} findings, ${exempt.size} exempt`);
  return findings.length;
}

async function main() {
  const options = readArguments();
  const all = await sourceFiles();
  const { since, includers } = options;
  const changed = since ? await changedSince(since, all, Number(includers)) : all;
  const selected = partOf(changed, options.part);
  if (options.list) {
    selected.forEach((file) => console.log(file.path));
    return 0;
  }
  let status = 0;
  for (const name of options.names) {
    if ((await lint(name, all, selected, options)) > 0) status = 1;
  }
  return status;
}

try {
  process.exitCode = await main();
} catch (error) {
  console.error('lint:', error instanceof LintError ? error.message : error);
  process.exit(2);
}
