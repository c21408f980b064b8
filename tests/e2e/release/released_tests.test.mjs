// The newest release's own tests of the API, the chat and the commands, run against this program.
// They find changes of behaviour, which the lists of names in tests/golden/released can't show.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { after, before, test } from 'node:test';
import { Child } from '../lib/child.mjs';
import { top, weir } from '../lib/cluster.mjs';
import { unpackSources } from '../lib/released.mjs';

const FILES = [
  'accounts/accounts',
  'accounts/gifts',
  'accounts/owners',
  'accounts/revocation',
  'chat/chat',
  'chat/irc',
  'chat/moderation',
  'cluster/commands',
  'cluster/operator',
];

// The intended differences. Each replaces one expectation, so the rest of its test still counts.
// `now` must reject the behaviour of the release: the test then fails when the difference is gone.
// A row is { file, reason, released, now }; the last two are source text. `helper` names the module
// that has this text, if the test file imports it.
const DIFFERENCES = [
  {
    file: 'cluster/commands',
    helper: 'cluster/recording_commands.mjs',
    reason:
      'Scripts for 0.4 read one line, so the warning of an upload is on standard error again.',
    released: '/lacks 1 audio track[^]*recording accept river (\\w{16})/',
    now: '/^recording (\\w{16}) .*\\n?$/',
  },
  {
    file: 'cluster/commands',
    helper: 'cluster/recording_commands.mjs',
    reason: 'Scripts for 0.4 read the day of the upload, so the date of a video comes last.',
    released: '/1965-07-31 .* two$/m',
    now: '/two {2}dated 1965-07-31$/m',
  },
  {
    file: 'cluster/commands',
    reason: 'The release has no cases for newer commands.',
    released: 'const all = await commands();',
    now: `const all = await commands();
      covered.push('user sso', 'user disconnect', 'user creations', 'tasks', 'proxy');`,
  },
  {
    file: 'accounts/accounts',
    reason: 'The list of broadcasts has a new, optional parameter.',
    released: "'order', 'q', 'state'",
    now: "'order', 'q', 'passages', 'state'",
  },
];

const PASSED_TEST = /^# Subtest: .*\nok [^#\n]*\n( {2}.*\n)*/gm;

const sources = mkdtempSync(join(process.env.WEIR_E2E_DIR ?? tmpdir(), 'weir-released-'));
const pathOf = (file) => join(sources, 'tests/e2e', `${file}.test.mjs`);

function applyDifference({ file, helper, reason, released, now }) {
  assert.ok(FILES.includes(file), `${file} is not run: ${reason}`);
  const path = helper ? join(sources, 'tests/e2e', helper) : pathOf(file);
  const parts = readFileSync(path, 'utf8').split(released);
  assert.equal(parts.length, 2, `${file} must contain ${released} once: ${reason}`);
  writeFileSync(path, parts.join(now));
}

// A released test expects these generated pages to show the running program's options and costs, in
// the release's layout. The other generated pages stay as they were released.
const CURRENT_PAGES = ['reference/cli.md', 'reference/costs.md', 'operating/sizing.md'];

function regeneratePages() {
  const pages = CURRENT_PAGES.map((page) => join(sources, 'docs', page));
  const env = { ...process.env, WEIR_BIN: resolve(weir) };
  execFileSync(process.execPath, [join(sources, 'tools/docs')], { env });
  const texts = pages.map((page) => readFileSync(page));
  unpackSources('RELEASED', sources);
  pages.forEach((page, i) => writeFileSync(page, texts[i]));
}

before(() => {
  unpackSources('RELEASED', sources);
  regeneratePages();
  for (const built of ['tests/e2e/node_modules', 'clients/web/dist']) {
    symlinkSync(join(top, built), join(sources, built));
  }
  DIFFERENCES.forEach(applyDifference);
});
after(() => rmSync(sources, { recursive: true, force: true }));

for (const file of FILES) {
  test(`the released tests of ${file}`, async (t) => {
    // With NODE_TEST_CONTEXT, the child would report in the runner's internal format.
    const env = { ...process.env, WEIR_BIN: resolve(weir), NODE_TEST_CONTEXT: undefined };
    const child = new Child(process.execPath, ['--test-reporter=tap', pathOf(file)], { env });
    const { code } = await child.ended;
    const output = child.out.replace(PASSED_TEST, '') + child.err;
    const count = (what) => Number(new RegExp(`^# ${what} (\\d+)$`, 'm').exec(child.out)?.[1]);
    assert.equal(code, 0, output);
    assert.ok(count('tests') > 0 && count('pass') === count('tests'), output);
    t.diagnostic(`${count('pass')} tests`);
  });
}
