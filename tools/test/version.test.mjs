// tools/version.sh, with dpkg as the judge of the order.
import assert from 'node:assert/strict';
import { readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Checkout, top } from './checkout.mjs';

const FOLDERS = 'base clients config consensus deploy docs log media net nodes proto store views';

function project(t) {
  const files = Object.fromEntries(FOLDERS.split(' ').map((folder) => [`${folder}/a.c`, '']));
  return new Checkout(t, {
    ...files,
    'CHANGELOG.md': '',
    'CMakeLists.txt': '',
    'tests/12': 'ID=debian\nVERSION_ID="12"\n',
    'tests/13': 'ID=debian\nVERSION_ID="13"\n',
  });
}

function shell(checkout, script, env) {
  const { status, output } = checkout.run('bash', ['-ec', script], env);
  assert.equal(status, 0, output);
}

function commitAt(checkout, date) {
  const user = '-c user.name=test -c user.email=test@localhost -c commit.gpgsign=false';
  shell(checkout, `git ${user} commit -q --allow-empty -am Change`, { GIT_COMMITTER_DATE: date });
}

/** Runs the script as a build in `sources` does, and returns the version. */
function build(checkout, { sources = '.', debian = 12, env = {} } = {}) {
  const release = { WEIR_OS_RELEASE: join(checkout.folder, `tests/${debian}`) };
  shell(checkout, `"${top}/tools/version.sh" ${sources} build 0.1.0`, { ...release, ...env });
  return readFileSync(join(checkout.folder, 'build/version'), 'utf8').trim();
}

const generated = (checkout) => join(checkout.folder, 'build/version.c');

function assertRising(checkout, versions) {
  for (let i = 1; i < versions.length; i++) {
    shell(checkout, `set -x; dpkg --compare-versions ${versions[i]} gt ${versions[i - 1]}`);
  }
}

test('each change gives a higher version, also within one second', (t) => {
  const checkout = project(t);
  commitAt(checkout, '2001-01-02T03:04:05Z');
  const versions = ['0.1.0+20010102030405', build(checkout)];
  assert.doesNotMatch(readFileSync(generated(checkout), 'utf8'), /modified/);
  for (const change of [
    'echo 1 >base/a.c',
    'echo 2 >base/a.c',
    'git checkout -q base',
    'echo >docs/new.txt',
    'rm views/a.c',
  ]) {
    shell(checkout, change);
    versions.push(build(checkout));
  }
  assert.match(readFileSync(generated(checkout), 'utf8'), /\([0-9a-f]{12}, modified\)/);
  commitAt(checkout, '2001-01-02T03:04:05Z');
  versions.push(build(checkout), build(checkout, { debian: 13 }));
  commitAt(checkout, '2001-01-02T03:04:06Z');
  assertRising(checkout, [...versions, build(checkout)]);
});

test('Debian 13 is higher than Debian 12, whichever was built first', (t) => {
  const checkout = project(t);
  const first = build(checkout, { debian: 13 });
  assertRising(checkout, [build(checkout), first]);
});

test('time zones do not matter', (t) => {
  const checkout = project(t);
  commitAt(checkout, '2001-01-02T23:00:00+13:00');
  const env = { TZ: 'EAST-9', SOURCE_DATE_EPOCH: '1000000000' };
  assert.equal(build(checkout, { env }), '0.1.0+20010102100000.debian12.20010909014640');
});

test('a build without a change of the product rewrites nothing', (t) => {
  const checkout = project(t);
  const written = () => [build(checkout), statSync(generated(checkout), { bigint: true }).mtimeNs];
  const before = written();
  checkout.write({ 'tests/b.c': '', 'clients/web/dist/index.html': '', 'kit/weir.deb': '' });
  assert.deepEqual(written(), before);
});

test('an archive has the time of its commit, also inside another repository', (t) => {
  const checkout = project(t);
  commitAt(checkout, '2001-01-02T03:04:05Z');
  shell(checkout, 'git archive --prefix=unpacked/ HEAD | tar -x');
  commitAt(checkout, '2002-01-01T00:00:00Z');
  const unchanged = build(checkout, { sources: 'unpacked' });
  assert.match(unchanged, /^0\.1\.0\+20010102030405\.debian12\.\d{14}$/);
  checkout.write({ 'unpacked/base/a.c': 'changed' });
  assertRising(checkout, [unchanged, build(checkout, { sources: 'unpacked' })]);
});

test('version__is_the_same_in_the_build_the_image_and_the_changelog', () => {
  const find = (file, pattern) => pattern.exec(readFileSync(join(top, file), 'utf8'))[1];
  const version = find('CMakeLists.txt', /project\(weir VERSION (\S+)/);
  assert.equal(find('Containerfile', /image\.version="(.*)"/), version);
  assert.equal(find('CHANGELOG.md', /^## (\S+)/m), version.replace(/\.0$/, ''));
});
