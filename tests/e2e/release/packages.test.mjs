// The Debian packages, unpacked into a separate folder. The installed program runs a cluster and
// finds its page. Programs of other projects use the log client, from the package and from git.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { promisify } from 'node:util';
import { Cluster, top, until } from '../lib/cluster.mjs';
import { ReleasedInterface, unpackSources } from '../lib/released.mjs';
import { publish } from '../lib/stream.mjs';

const run = promisify(execFile);
const RELEASED_VERSION = '0.1.0+20261225131255';
const RELEASES = [
  { format: 2, commit: 'FORMAT_2_RELEASE' },
  { format: 3, commit: 'FORMAT_3_RELEASE' },
  { format: 4, commit: 'FORMAT_4_RELEASE' },
  { format: 5, commit: 'RELEASED' },
];
let folder, cluster;

before(async () => {
  folder = mkdtempSync(join(process.env.WEIR_E2E_DIR ?? tmpdir(), 'weir-packages-'));
  await run(join(top, 'dev'), ['package', '--deb', join(folder, 'packages')], {
    maxBuffer: 1 << 26,
  });
  for (const name of readdirSync(join(folder, 'packages')).filter((n) => n.endsWith('.deb'))) {
    await run('dpkg-deb', ['-x', join(folder, 'packages', name), join(folder, 'root')]);
  }
  cluster = await Cluster.start('log.topic = deeds partitions=1', folder, 3, {
    prepare(node) {
      node.program = join(folder, 'root/usr/bin/weir');
      writeFileSync(node.config, configOf(node));
    },
  });
});
after(async () => {
  await cluster?.stop();
  rmSync(folder, { recursive: true, force: true });
});

/** Without node.web: the program has to find the page. */
function configOf(node) {
  return node.cluster
    .configOf(node, 'log.topic = deeds partitions=1')
    .split('\n')
    .filter((l) => !l.startsWith('node.web'))
    .join('\n');
}

test('the installed program serves a stream and its page', async () => {
  const { key } = await cluster.channel('alice');
  const stream = publish(`${cluster.nodes[0].rtmp}/${key}`);
  await until('a playlist', () => cluster.nodes[1].get('/hls/alice/master.m3u8'));
  assert.match(await (await cluster.nodes[2].get('/alice')).text(), /<div id=|<script/);
  await stream.stop();
});

test('the program, its packages and its metric have the same version, above that of the release', async () => {
  const [, version] = /^weir (\S+)/.exec(
    (await run(cluster.nodes[0].program, ['--version'])).stdout,
  );
  const packages = readdirSync(join(folder, 'packages'));
  assert.equal(packages.length, 2);
  for (const name of packages) {
    assert.equal(
      (await run('dpkg-deb', ['-f', join(folder, 'packages', name), 'Version'])).stdout.trim(),
      version,
    );
  }
  const metrics = await (await cluster.nodes[0].get('/metrics')).text();
  assert.ok(metrics.includes(`\nweir_build_info{version="${version}"} 1\n`), metrics);
  await run('dpkg', ['--compare-versions', version, 'gt', RELEASED_VERSION]);
});

/** Makes the example `program` write and read a record. */
async function writeAndRead(program, env) {
  const files = ['ca', 'cert', 'key'].map((what) => cluster.pem(what, 'client'));
  const { stdout } = await run(
    program,
    [`127.0.0.1:${cluster.nodes[0].ports.broker}`, cluster.secret, 'deeds', program, ...files],
    { env: { ...process.env, ...env } },
  );
  assert.ok(stdout.trim().split('\n').at(-1).endsWith(` ${program}`), stdout);
}

/** Builds `source`, without optimisation, and runs it. */
async function example(source, options, env = {}) {
  const build = join(source, 'build');
  await run('cmake', [
    '-S',
    source,
    '-B',
    build,
    '-G',
    'Ninja',
    '-DCMAKE_BUILD_TYPE=Debug',
    '-DCMAKE_C_FLAGS_DEBUG=-O0',
    ...options,
  ]);
  await run('cmake', ['--build', build, '-j2', '--target', 'example'], { maxBuffer: 1 << 26 });
  await writeAndRead(join(build, 'example'), env);
}

test('the package has manual pages and completion', () => {
  const read = (path) => readFileSync(join(folder, 'root/usr/share', path), 'utf8');
  assert.match(read('man/man1/weir-doctor.1'), /^\.TH WEIR\\-DOCTOR 1 /);
  assert.match(read('man/man5/weir.conf.5'), /^\.TH WEIR.CONF 5 /);
  assert.match(read('bash-completion/completions/weir'), /^complete -F _weir weir$/m);
  assert.match(read('doc/weir/streaming/obs-stream.png'), /^.PNG/);
});

test('both packages name their licences', () => {
  const read = (name) =>
    readFileSync(join(folder, 'root/usr/share/doc', name, 'copyright'), 'utf8');
  assert.match(read('weir'), /GNU General Public License[^]*Apache License/);
  assert.match(read('libweir-dev'), /Apache License/);
});

test('another program uses the client of libweir-dev', async () => {
  const source = join(folder, 'installed');
  cpSync(join(folder, 'root/usr/share/doc/weir/example'), source, { recursive: true });
  await example(source, [`-Dweir_DIR=${join(libraryFolder(), 'cmake/weir')}`], {
    LD_LIBRARY_PATH: libraryFolder(),
  });
});

/** The release exported these, so they stay. No installed header declares them. */
const UNDECLARED = [
  'env_loop_env',
  'env_loop_free',
  'env_loop_new',
  'env_loop_on_hangup',
  'env_loop_on_signals',
  'env_loop_run_until',
  'env_pair_new',
  'env_run_deferred',
  'env_uv_status',
  'env_uv_stay_awake',
];

function libraryFolder() {
  const lib = join(folder, 'root/usr/lib');
  return join(
    lib,
    readdirSync(lib).find((n) => n.endsWith('-linux-gnu')),
  );
}

async function exported() {
  const { stdout } = await run('nm', [
    '-D',
    '--defined-only',
    '--just-symbols',
    join(libraryFolder(), 'libweir.so'),
  ]);
  return stdout.trim().split('\n');
}

/** The functions that the headers in `include` declare, as GCC lists them. */
async function declared(include) {
  const { stdout: headers } = await run('find', [include, '-name', '*.h']);
  const list = join(folder, 'declarations');
  await run('gcc', [
    '-I',
    include,
    ...headers
      .trim()
      .split('\n')
      .flatMap((h) => ['-include', h]),
    '-fsyntax-only',
    '-aux-info',
    list,
    '-xc',
    '/dev/null',
  ]);
  return [...readFileSync(list, 'utf8').matchAll(/^\/\* (.*?):.*\*\/ extern [^(]*?(\w+) \(/gm)]
    .filter(([, header]) => header.startsWith(include))
    .map(([, , name]) => name);
}

test('the library has the headers, functions and error codes of the release', async () => {
  const include = join(folder, 'root/usr/include/weir');
  const symbols = await exported();
  const errors = readFileSync(join(include, 'base/error.h'), 'utf8');
  for (const { format } of RELEASES) {
    const released = new ReleasedInterface(format);
    released.assertKept('header', (name) => existsSync(join(include, name)));
    released.assertKept('function', (name) => symbols.includes(name));
    released.assertKept('error', (name) => new RegExp(`\\b${name}\\b`).test(errors));
  }
});

test('the library exports no new function outside its headers, and all of weir_log.h', async () => {
  const symbols = await exported();
  const functions = await declared(join(folder, 'root/usr/include/weir'));
  assert.deepEqual(symbols.filter((name) => !functions.includes(name)).sort(), UNDECLARED);
  assert.deepEqual(
    functions.filter((name) => name.startsWith('weir_') && !symbols.includes(name)),
    [],
  );
});

test('a program that was compiled with the released headers works with this library', async () => {
  const main = 'clients/log/library/example/example.c';
  for (const { format, commit } of RELEASES) {
    const source = join(folder, `released-${format}`);
    const program = join(source, 'example');
    const headers = new ReleasedInterface(format).entries('header').map(({ name }) => name);
    mkdirSync(source);
    unpackSources(commit, source, [main, ...headers]);
    const libraries = ['-L', libraryFolder(), '-lweir', '-luv'];
    await run('gcc', ['-I', source, join(source, main), ...libraries, '-o', program]);
    await writeAndRead(program, { LD_LIBRARY_PATH: libraryFolder() });
  }
});

// Commits the project's files to a new repository, because this copy may have none.
const COMMIT_PROJECT = `. tools/dev/common.sh
  files=$(project_files)
  unset "\${!GIT_@}"
  git init --quiet --bare "$0"
  export GIT_DIR=$0 GIT_WORK_TREE=$PWD GIT_CONFIG_GLOBAL=/dev/null
  git update-index --add --stdin <<<"$files"
  git -c user.name=test -c user.email=test@localhost -c gc.auto=0 commit --quiet --message Weir`;

test('another project uses the client from git, without the libraries of the servers', async () => {
  const source = join(folder, 'fetched');
  cpSync(join(top, 'clients/log/library/example'), source, { recursive: true });
  const repository = join(folder, 'weir.git');
  await run('bash', ['-euo', 'pipefail', '-c', COMMIT_PROJECT, repository], { cwd: top });
  writeFileSync(
    join(source, 'CMakeLists.txt'),
    `cmake_minimum_required(VERSION 3.25)
project(fetched C)
include(FetchContent)
FetchContent_Declare(weir GIT_REPOSITORY "file://${repository}" GIT_TAG HEAD)
FetchContent_MakeAvailable(weir)
add_executable(example example.c)
target_link_libraries(example PRIVATE weir::client PkgConfig::libuv)
`,
  );
  await example(source, []);
});
