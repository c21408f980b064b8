// Each linter finds a planted fault, and none passes when it cannot run.
import assert from 'node:assert/strict';
import { execSync } from 'node:child_process';
import { mkdirSync, readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { nestedConditionals } from '../lint/text.mjs';
import { Checkout, top } from './checkout.mjs';

const MAIN = join(top, 'tools/lint/main.mjs');
const EXEMPT = 'tools/lint/exempt.txt';
const WIDE = `// ${'x'.repeat(98)}\n`;
const NULL_DEREFERENCE = 'int get(void)\n{\n    int *p = 0;\n    return *p;\n}\n';
const NO_COMMANDS = { 'build-lint/compile_commands.json': '[]' };

function lint(checkout, args, env) {
  return checkout.run(process.execPath, [MAIN, ...args], env);
}

function assertResult({ status, output }, expectedStatus, ...patterns) {
  assert.equal(status, expectedStatus, output);
  patterns.forEach((pattern) => assert.match(output, pattern));
}

test('linters__find_planted_faults', (t) => {
  const checkout = new Checkout(t);
  checkout.write({
    ...NO_COMMANDS,
    'base/null.c': NULL_DEREFERENCE,
    'base/null.h': `static inline ${NULL_DEREFERENCE}`,
    'tests/same.c':
      'int f(int a)\n{\n    if (a)\n        return 1;\n    else\n        return 1;\n}\n',
    'base/nested.c': 'int f(int a)\n{\n    return a > 1 ? 2 : a < 0 ? 0 : 1;\n}\n',
    'base/wide.c': WIDE,
    'unused.mjs': 'const unused = 1;\n',
    'nested.mjs': 'export const f = (a) => (a ? String(a > 1 ? 2 : 1) : 0);\n',
    'clock.mjs': 'performance.now = () => 0;\n',
    'nested.tsx': 'export const f = (a: number) => (a ? <p>{a > 1 ? 2 : 1}</p> : null);\n',
    'any.ts': 'export const a: any = 1;\n',
    'quotes.ts': 'export const a = "a";\n',
    'tools/node': '#!/usr/bin/env node\nunknown(require);\n',
    'split.sh': '#!/bin/sh\nls $1\n',
    'tools/shell': '#!/bin/bash\nls $1\n',
  });
  assertResult(
    lint(checkout, []),
    1,
    /base\/null\.c:4:.*core\.NullDereference/,
    /base\/null\.h:4:.*core\.NullDereference/,
    /tests\/same\.c:3:.*bugprone-branch-clone/,
    /base\/nested\.c:3: nested \?:/,
    /base\/wide\.c:1: 101 columns/,
    /unused\.mjs:1:.*no-unused-vars/,
    /nested\.mjs:1: nested \?:/,
    /nested\.tsx:1: nested \?:/,
    /clock\.mjs:1: performance\.now is read-only/,
    /any\.ts:1:.*no-explicit-any/,
    /quotes\.ts:1: not formatted/,
    /tools\/node:2: 'unknown' is not defined/,
    /split\.sh:2:.*SC2086/,
    /tools\/shell:2:.*SC2086/,
  );
});

test('linters__accept_clean_and_fixed_files', (t) => {
  const checkout = new Checkout(t, { 'old.c': NULL_DEREFERENCE, [EXEMPT]: 'clang-tidy old.c\n' });
  checkout.write({
    ...NO_COMMANDS,
    'new.c': `// ${'ä'.repeat(97)}\nint one = 1;\n`,
    'new.ts': 'export const a = "a"\n',
    'new.sh': '#!/bin/sh\nls "$1"\n',
  });
  assertResult(lint(checkout, ['--fix', 'prettier']), 0);
  assertResult(lint(checkout, []), 0, /columns: 4 files/, /clang-tidy: 1 files.* 1 exempt/);
});

test('exemptions__cover_one_linter_and_one_path', (t) => {
  const checkout = new Checkout(t, {
    [EXEMPT]: '# A comment.\ncolumns old file.c\n',
    'old file.c': WIDE,
  });
  assertResult(lint(checkout, ['columns', 'conditionals']), 0);
  checkout.write({ 'old file.c': `${WIDE}int a = b ? 1 : c ? 2 : 3;\n`, 'new.c': WIDE });
  const result = lint(checkout, ['columns', 'conditionals']);
  assertResult(result, 1, /new\.c:1: 101 columns/, /old file\.c:2: nested/);
  assert.doesNotMatch(result.output, /old file\.c:1/);
});

test('exemptions__end_when_the_file_is_clean_or_gone', (t) => {
  const kept = '# A comment.\nprettier quotes.ts\n';
  const quotes = 'export const a = "a";\n';
  const checkout = new Checkout(t, {
    [EXEMPT]: `${kept}columns clean.c\ncolumns moved.c\n`,
    'quotes.ts': quotes,
    'clean.c': '',
    'moved.c': WIDE,
  });
  checkout.git('mv', 'moved.c', 'target.c');
  assertResult(
    lint(checkout, ['columns']),
    1,
    /exempt\.txt:3: clean\.c passes columns/,
    /exempt\.txt:4: moved\.c is no file/,
    /target\.c:1: 101 columns/,
  );
  checkout.write({ 'target.c': '' });
  assertResult(lint(checkout, ['--fix', 'prettier', 'columns']), 0);
  assert.equal(readFileSync(join(checkout.folder, EXEMPT), 'utf8'), kept);
  assert.equal(readFileSync(join(checkout.folder, 'quotes.ts'), 'utf8'), quotes);
  checkout.write({ [EXEMPT]: 'colums clean.c\n' });
  assertResult(lint(checkout, ['columns']), 2, /exempt\.txt:1: expected one of/);
});

// Each script turns a full clone into another kind of copy, and ends in that copy's top folder.
const UNPACK = 'mkdir "a copy" && git archive HEAD | tar -x -C "a copy"';
const COMMIT = 'git add --all && git -c user.name=a -c user.email=a@localhost commit -qm First';
const COPIES = {
  a_full_clone: 'true',
  a_shallow_clone: 'git clone -q --depth 1 "file://$PWD" "a copy" && cd "a copy"',
  an_archive: `${UNPACK} && rm -rf .git && cd "a copy"`,
  an_archive_in_another_repository: `${UNPACK} && echo "*" >.gitignore && cd "a copy"`,
  a_copy_with_one_commit: `${UNPACK} && cd "a copy" && git init -q && ${COMMIT}`,
  // Git's own tests use this variable, because only root can give files away.
  a_clone_of_another_user: 'export GIT_TEST_ASSUME_DIFFERENT_OWNER=1 && ! git status 2>/dev/null',
};

for (const [kind, script] of Object.entries(COPIES)) {
  test(`linters__check_the_same_files_in_${kind}`, (t) => {
    const checkout = new Checkout(t, { [EXEMPT]: 'columns old.c\n', 'old.c': WIDE });
    checkout.write({ 'base/grün und weiß.c': WIDE, 'golden/data.c': WIDE });
    checkout.commit();
    const { stdout, output } = checkout.run(
      'bash',
      [
        '-c',
        `${script} && mkdir build && tee untracked.c build/ignored.c <old.c >/dev/null && "$@"`,
        ...['copy', process.execPath, MAIN, 'columns'],
      ],
      { GIT_CONFIG_GLOBAL: '/dev/null', GIT_CONFIG_NOSYSTEM: '1' },
    );
    const expected = [
      'base/grün und weiß.c:1: 101 columns (limit 100)',
      'untracked.c:1: 101 columns (limit 100)',
      'columns: 2 files, 2 findings, 1 exempt',
    ];
    assert.deepEqual(stdout.trim().split('\n'), expected, output);
  });
}

test('linters__fail_without_their_tools', (t) => {
  const checkout = new Checkout(t);
  checkout.write({ ...NO_COMMANDS, 'new.c': 'int one;\n', 'new.sh': '#!/bin/sh\n' });
  const env = { PATH: join(checkout.folder, 'build') };
  assertResult(lint(checkout, ['columns'], env), 2, /git cannot list the files/);
  mkdirSync(env.PATH);
  symlinkSync(execSync('command -v git', { encoding: 'utf8' }).trim(), join(env.PATH, 'git'));
  assertResult(lint(checkout, ['shellcheck'], env), 2, /cannot run shellcheck/);
  assertResult(lint(checkout, ['clang-tidy'], env), 2, /cannot run clang-tidy/);
});

test('clang_tidy__fails_without_its_inputs', (t) => {
  const checkout = new Checkout(t);
  checkout.write({ 'new.c': 'int one;\n' });
  assertResult(lint(checkout, ['clang-tidy']), 2, /compile_commands.json is missing/);
  checkout.write({ ...NO_COMMANDS, '.clang-tidy': 'Chekcs: "*"\n' });
  assertResult(lint(checkout, ['clang-tidy']), 2, /Error parsing/);
});

test('clang_tidy__checks_again_when_an_input_changes', (t) => {
  const checkout = new Checkout(t, { 'a.h': '#define A 1\n' });
  const setFlag = (flag) => {
    const commands = [{ file: 'new.c', command: `cc ${flag} -c new.c` }];
    checkout.write({ 'build-lint/compile_commands.json': JSON.stringify(commands) });
  };
  checkout.write({ 'new.c': '#include "a.h"\nint f(int x)\n{\n    return x / (A * B);\n}\n' });
  setFlag('-DB=1');
  assertResult(lint(checkout, ['clang-tidy']), 0);
  checkout.write({ 'a.h': '#define A 0\n' });
  assertResult(lint(checkout, ['clang-tidy']), 1, /DivideZero/);
  assertResult(lint(checkout, ['clang-tidy']), 1, /DivideZero/);
  checkout.write({ 'a.h': '#define A 1\n' });
  setFlag('-DB=0');
  assertResult(lint(checkout, ['clang-tidy']), 1, /DivideZero/);
  setFlag('-DB=1');
  checkout.write({ '.clang-tidy': 'Checks: readability-identifier-length\n' });
  assertResult(lint(checkout, ['clang-tidy']), 1, /identifier-length/);
});

test('since__selects_changed_files_and_those_that_include_them', (t) => {
  const checkout = new Checkout(t, { 'base/old.h': '', 'proto/a.proto': '' });
  checkout.write({
    'base/new.h': '#include "old.h"\n',
    'log/user.c': '#include "base/new.h"\n',
    'log/message.c': '#include "proto/a.pb-c.h"\n',
    'log/other.c': '',
  });
  const base = checkout.commit();
  const selected = () => lint(checkout, ['--list', '--since', base]).output.match(/\S+/g) ?? [];
  assert.deepEqual(selected(), []);
  checkout.write({ 'base/old.h': 'int a;\n' });
  checkout.commit();
  assert.deepEqual(selected(), ['base/new.h', 'base/old.h', 'log/user.c']);
  const { output } = lint(checkout, ['--list', '--since', base, '--includers', '1']);
  assert.deepEqual(output.match(/^\S+\.[ch]$/gm), ['base/new.h', 'base/old.h']);
  assert.match(output, /1 more files include a changed header/);
  checkout.write({ 'proto/a.proto': '\n', 'log/added.c': '' });
  assert.deepEqual(selected(), [
    ...['base/new.h', 'base/old.h'],
    ...['log/added.c', 'log/message.c', 'log/user.c', 'proto/a.proto'],
  ]);
  checkout.write({ '.clang-tidy': '' });
  assert.ok(selected().includes('log/other.c'));
});

test('parts__have_each_file_once', (t) => {
  const checkout = new Checkout(t, { 'a.c': '', 'b.c': '', 'c.c': '', 'd.h': '' });
  const listed = (...args) => lint(checkout, ['--list', ...args]).output.match(/\S+/g) ?? [];
  const parts = [1, 2, 3].map((k) => listed('--part', `${k}/3`));
  assert.ok(parts.every((part) => part.length > 0));
  assert.deepEqual(parts.flat().sort(), listed().sort());
  assert.match(lint(checkout, ['--part', '4/3']).output, /--part: expected K\/N/);
});

test('conditionals__are_nested_only_within_one_expression', () => {
  const nested = [
    'x = a ? b : c ? d : e;',
    'x = a ? (b ? c : d) : e;',
    'x = a ? f(1, b ? c : d) : e;',
    'x = f(g(a ? b : c), 1) == 2 ? d : e;',
    'x = a ? (struct s){.f = b ? 1 : 2} : y;',
    '#define F(a) a ? 1 : \\\n b ? 2 : 3\n',
  ];
  const flat = [
    'f(a ? b : c, d ? e : g);',
    'x = (a ? b : c) + (d ? e : f);',
    'x[a ? 0 : 1] = b ? c : d;',
    'if (a ? b : c) { x = d ? e : f; } return g ? h : i;',
    'if (a ? b : c) return d ? e : f;',
    'x = a ? "?" : /* why? */ \'?\'; // or?',
    '#define A a ? 1 : 2\n#define B b ? 1 : 2\n',
    'struct s v = {.a = a ? 1 : 2, .b = b ? 1 : 2};',
  ];
  nested.forEach((code) => assert.equal(nestedConditionals(code).length, 1, code));
  flat.forEach((code) => assert.deepEqual(nestedConditionals(code), [], code));
});
