// clang-tidy on C files and headers, in parallel. A clean result is cached until the file, one of
// its headers, its flags, the configuration or clang-tidy changes.
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { dirname, join, relative, resolve } from 'node:path';
import { LintError, outputOf, run } from './run.mjs';

const sha256 = (data) => createHash('sha256').update(data).digest('hex');

// Maps each compiled file to its preprocessor flags. The other flags are meant for GCC.
function readFlags(build) {
  const database = join(build, 'compile_commands.json');
  if (!existsSync(database)) throw new LintError(`${database} is missing`);
  const flagsByPath = new Map();
  for (const { file, command } of JSON.parse(readFileSync(database, 'utf8'))) {
    const flags = command.match(/(?<= )(-[DI]|-isystem )(\\.|"(\\.|[^"\\])*"|[^ "\\])+/g) ?? [];
    const unquoted = flags.map((flag) =>
      flag.replace('-isystem ', '-isystem').replace(/\\(.)|"/g, '$1'),
    );
    const path = relative('.', file);
    if (!flagsByPath.has(path)) flagsByPath.set(path, unquoted);
  }
  return flagsByPath;
}

// Headers and fuzzers have no compile command. They get the include paths of the nearest folder.
function flagsOf(path, flagsByPath) {
  if (flagsByPath.has(path)) return flagsByPath.get(path);
  for (let folder = dirname(path); folder !== '.'; folder = dirname(folder)) {
    const near = [...flagsByPath].filter(([other]) => other.startsWith(`${folder}/`));
    const includes = near.flatMap(([, flags]) => flags).filter((flag) => !flag.startsWith('-D'));
    if (near.length > 0) return [...new Set(includes)];
  }
  return [];
}

function configurationsOf(path) {
  const files = ['.clang-tidy'];
  for (let folder = dirname(path); folder !== '.'; folder = dirname(folder)) {
    files.push(join(folder, '.clang-tidy'));
  }
  return files;
}

class Cache {
  #hashes = new Map();

  constructor(folder) {
    this.folder = folder;
    mkdirSync(folder, { recursive: true });
  }

  // A file is read once per run. If it changes during the run, the next run sees another hash.
  hashOf(path) {
    if (!this.#hashes.has(path)) {
      this.#hashes.set(path, existsSync(path) ? sha256(readFileSync(path)) : 'absent');
    }
    return this.#hashes.get(path);
  }

  #digest(inputs) {
    return sha256(inputs.map((path) => this.hashOf(path)).join());
  }

  // An entry has the digest in its first line, then one input per line.
  isClean(key) {
    const entry = join(this.folder, key);
    if (!existsSync(entry)) return false;
    const [digest, ...inputs] = readFileSync(entry, 'utf8').split('\n');
    return digest === this.#digest(inputs);
  }

  setClean(key, inputs) {
    writeFileSync(join(this.folder, key), [this.#digest(inputs), ...inputs].join('\n'));
  }
}

function readDependencies(makefile) {
  const words = readFileSync(makefile, 'utf8').match(/(\\ |[^\s\\])+/g);
  return words.slice(1).map((word) => word.replaceAll('\\ ', ' '));
}

async function checkFile(path, flags, version, cache) {
  // Findings in a header are reported when the header itself is checked, so only for new headers.
  const args = ['--quiet', '--warnings-as-errors=*', '--header-filter=^$', path, '--'];
  args.push('-xc', '-std=gnu2x', '-w', '-D_GNU_SOURCE', '-I.', ...flags);
  const key = sha256(JSON.stringify([version, args]));
  if (cache.isClean(key)) return [];

  const inputs = [path, ...configurationsOf(path)];
  inputs.forEach((input) => cache.hashOf(input));
  const makefile = resolve(cache.folder, `${key}.${process.pid}.d`);
  try {
    const { status, stdout, stderr } = await run('clang-tidy', [...args, `-Wp,-MD,${makefile}`]);
    // After an error in its configuration, clang-tidy uses its defaults and exits with 0.
    if (/^Error (parsing|reading)/m.test(stderr) || (status !== 0 && stdout === '')) {
      throw new LintError(`clang-tidy failed on ${path}: ${stderr.trim()}`);
    }
    if (status !== 0) return [stdout.trim()];
    cache.setClean(key, [...inputs, ...readDependencies(makefile)]);
    return [];
  } finally {
    rmSync(makefile, { force: true });
  }
}

export async function checkClangTidy(paths, { build }) {
  if (!existsSync('.clang-tidy')) throw new LintError('.clang-tidy is missing');
  const version = await outputOf('clang-tidy', ['--version']);
  const flagsByPath = readFlags(build);
  const cache = new Cache(join(build, 'clang-tidy'));
  const generated = `-isystem${join(build, 'gen')}`;
  const queue = [...paths];
  const findings = [];
  async function work() {
    while (queue.length > 0) {
      const path = queue.shift();
      const flags = [generated, ...flagsOf(path, flagsByPath)];
      findings.push(...(await checkFile(path, flags, version, cache)));
    }
  }
  await Promise.all(Array.from({ length: availableParallelism() }, work));
  return findings.sort();
}
