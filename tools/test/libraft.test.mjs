// consensus/libraft.cmake, with small packages in place of Debian's and folders as archives.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Checkout, top } from './checkout.mjs';

const output = (program, ...args) => execFileSync(program, args, { encoding: 'utf8' }).trim();
const triplet = output('gcc', '-print-multiarch');
const architecture = output('dpkg', '--print-architecture');
const inArchive = `pool/main/r/raft/libraft-dev_0.15.0-1_${architecture}.deb`;

// The files of a libraft-dev below `root`. Its function and its header both have `mark`.
function writeLibrary(checkout, root, version, mark) {
  checkout.write({
    [`${root}/DEBIAN/control`]:
      `Package: libraft-dev\nVersion: ${version}-1\nArchitecture: ${architecture}\n` +
      'Maintainer: Test <test@localhost>\nDescription: test\n',
    [`${root}/usr/include/raft.h`]: `#define MARK ${mark}\nint raft_mark(void);\n`,
    [`${root}/usr/lib/${triplet}/pkgconfig/raft.pc`]: `Name: raft\nVersion:  ${version}\n`,
    [`${root}/usr/share/doc/libraft-dev/copyright`]: 'LGPL\n',
    'raft.c': `int raft_mark(void) { return ${mark}; }\n`,
  });
  const script = `gcc -c raft.c && ar rc ${root}/usr/lib/${triplet}/libraft.a raft.o`;
  assert.equal(checkout.run('sh', ['-c', script]).status, 0);
}

function writeArchive(checkout, name, mark) {
  writeLibrary(checkout, `${name}-files`, '0.15.0', mark);
  mkdirSync(join(checkout.folder, name, 'pool/main/r/raft'), { recursive: true });
  const built = checkout.run('dpkg-deb', ['-Zxz', '-b', `${name}-files`, `${name}/${inArchive}`]);
  assert.equal(built.status, 0, built.output);
  return join(checkout.folder, name, inArchive);
}

test('libraft__only_the_pinned_version_is_linked', (t) => {
  const checkout = new Checkout(t);
  const good = writeArchive(checkout, 'good', 1);
  const changed = writeArchive(checkout, 'changed', 2);
  const sha256 = createHash('sha256').update(readFileSync(good)).digest('hex');
  const script = readFileSync(join(top, 'consensus/libraft.cmake'), 'utf8');
  checkout.write({
    'libraft.cmake': script.replace(/\b[0-9a-f]{64}\b/g, sha256),
    'main.c': '#include <raft.h>\nint main(void) { return MARK * 10 + raft_mark(); }\n',
    'CMakeLists.txt': `cmake_minimum_required(VERSION 3.25)
      project(tiny LANGUAGES C)
      set(CMAKE_FIND_ROOT_PATH \${PROJECT_SOURCE_DIR}/system)
      set(CMAKE_FIND_ROOT_PATH_MODE_LIBRARY ONLY)
      include(libraft.cmake)
      add_executable(main main.c)
      target_link_libraries(main PRIVATE PkgConfig::raft)\n`,
  });
  function configure(archives, copy = '') {
    const urls = archives.map((name) => `file://${checkout.folder}/${name}/`).join(';');
    const args = ['-B', 'build', '-G', 'Ninja', `-DWEIR_DEBIAN_ARCHIVES=${urls}`];
    return checkout.run('cmake', args, { WEIR_LIBRAFT_DEB: copy });
  }
  function assertRefused({ status, output: text }, pattern) {
    assert.notEqual(status, 0, text);
    assert.match(text.replace(/\s+/g, ' '), pattern);
  }
  function assertLinks({ status, output: text }, marks) {
    assert.equal(status, 0, text);
    const program = checkout.run('sh', ['-c', 'ninja -C build && exec build/main']);
    assert.equal(program.status, marks, program.output);
  }

  writeLibrary(checkout, 'system', '0.22.1', 3);
  assertRefused(configure(['absent', 'changed']), /wrong checksum.*set WEIR_LIBRAFT_DEB/);
  assertRefused(configure([], changed), /is not Debian's libraft-dev_0\.15\.0-1/);
  assertRefused(configure([], `${good}.absent`), /there is no file/);
  assertLinks(configure([], good), 11);

  rmSync(join(checkout.folder, 'build/libraft'), { recursive: true });
  assertLinks(configure(['absent', 'changed', 'good']), 11);
  assertLinks(configure(['absent']), 11);

  writeLibrary(checkout, 'system', '0.15.0', 4);
  assertLinks(configure(['absent']), 44);
});
