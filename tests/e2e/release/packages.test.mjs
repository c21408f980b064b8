// The Debian packages, unpacked into a separate folder. The installed program runs a cluster and
// finds its page. Programs of other projects use the log client, from the package and from git.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { cpSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { promisify } from 'node:util';
import { Cluster, top, until } from '../lib/cluster.mjs';
import { assertKept } from '../lib/released.mjs';
import { publish } from '../lib/stream.mjs';

const run = promisify(execFile);
let folder, cluster;

before(async () => {
  folder = mkdtempSync(join(process.env.WEIR_E2E_DIR ?? tmpdir(), 'weir-packages-'));
  await run(join(top, 'dev'), ['package', join(folder, 'packages')], { maxBuffer: 1 << 26 });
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
  return node.cluster.configOf(node, 'log.topic = deeds partitions=1').split('\n').filter((l) => !l.startsWith('node.web')).join('\n');
}

test('the installed program serves a stream and its page', async () => {
  const { key } = await cluster.channel('alice');
  const stream = publish(`${cluster.nodes[0].rtmp}/${key}`);
  await until('a playlist', () => cluster.nodes[1].get('/hls/alice/master.m3u8'));
  assert.match(await (await cluster.nodes[2].get('/alice')).text(), /<div id=|<script/);
  await stream.stop();
});

/** Builds `source` and makes it write and read a record. */
async function example(source, options, env = {}) {
  const build = join(source, 'build');
  await run('cmake', ['-S', source, '-B', build, ...options]);
  await run('cmake', ['--build', build, '-j2'], { maxBuffer: 1 << 26 });
  const files = ['ca', 'cert', 'key'].map((what) => cluster.pem(what, 'client'));
  const { stdout } = await run(join(build, 'example'), [`127.0.0.1:${cluster.nodes[0].ports.broker}`, cluster.secret, 'deeds', source, ...files],
    { env: { ...process.env, ...env } });
  assert.ok(stdout.trim().split('\n').at(-1).endsWith(` ${source}`), stdout);
}

test('another program uses the client of libweir-dev', async () => {
  const root = join(folder, 'root/usr');
  const [lib] = readdirSync(join(root, 'lib')).filter((n) => n.endsWith('-linux-gnu'));
  const source = join(folder, 'installed');
  cpSync(join(root, 'share/doc/weir/example'), source, { recursive: true });
  await example(source, [`-Dweir_DIR=${join(root, 'lib', lib, 'cmake/weir')}`], { LD_LIBRARY_PATH: join(root, 'lib', lib) });
});

test('the library has the headers, functions and error codes of the release', async () => {
  const root = join(folder, 'root/usr');
  const [lib] = readdirSync(join(root, 'lib')).filter((n) => n.endsWith('-linux-gnu'));
  const { stdout: symbols } = await run('nm', ['-D', '--defined-only', join(root, 'lib', lib, 'libweir.so')]);
  const errors = readFileSync(join(root, 'include/weir/base/error.h'), 'utf8');
  assertKept('header', (name) => existsSync(join(root, 'include/weir', name)));
  assertKept('function', (name) => new RegExp(` T ${name}\\b`).test(symbols));
  assert.doesNotMatch(symbols, / weir__/);
  assertKept('error', (name) => new RegExp(`\\b${name}\\b`).test(errors));
});

test('another project uses the client from git, without the libraries of the servers', async () => {
  const source = join(folder, 'fetched');
  cpSync(join(top, 'clients/log/library/example'), source, { recursive: true });
  writeFileSync(join(source, 'CMakeLists.txt'), `cmake_minimum_required(VERSION 3.25)
project(fetched C)
include(FetchContent)
FetchContent_Declare(weir GIT_REPOSITORY "file://${top}" GIT_TAG HEAD)
FetchContent_MakeAvailable(weir)
add_executable(example example.c)
target_link_libraries(example PRIVATE weir::client PkgConfig::libuv)
`);
  await example(source, []);
});
