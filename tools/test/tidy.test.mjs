// tools/tidy finds planted faults in layers and folders.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Checkout } from './checkout.mjs';

function tidy(t, files) {
  const checkout = new Checkout(t, files);
  checkout.copy('tools/tidy');
  checkout.write({ 'docs/internals/style.md': '' }); // tidy names this page
  return checkout.run(process.execPath, ['tools/tidy']);
}

function filesIn(folder, count) {
  return Object.fromEntries(Array.from({ length: count }, (_, i) => [`${folder}/f${i}.c`, '']));
}

test('tidy__refuses_includes_against_the_layers', (t) => {
  const includes = {
    'config/a.c': 'net/tls.h',
    'store/a.c': 'views/txn.h',
    'base/a.c': 'config/config.h',
    'media/codec/a.c': 'media/input/server.h',
    'nodes/runtime/a.c': 'nodes/program/node.h',
    'nodes/api/accounts/a.c': 'nodes/edge/hls/live.h',
    'nodes/edge/a.c': 'consensus/group.h',
    'nodes/builder/a.c': 'nodes/api/role.h',
    'unknown/a.c': 'base/env.h',
  };
  const files = Object.entries(includes).map(([path, header]) => [path, `#include "${header}"\n`]);
  const { status, output } = tidy(t, Object.fromEntries(files));
  assert.equal(status, 1);
  for (const path of Object.keys(includes)) assert.ok(output.includes(`${path}:1:`), path);
});

const cyclesIn = (output) => output.match(/^.*import cycle.*/gm);

test('tidy__refuses_cycles_between_subjects_of_the_api', (t) => {
  const files = {
    'nodes/api/a/one.c': '#include "nodes/api/a/two.h"\n#include "nodes/api/b/one.h"\n',
    'nodes/api/a/two.c': '#include "nodes/api/c/one.h"\n',
    'nodes/api/b/two.h': '#include "nodes/api/c/one.h"\n',
  };
  assert.equal(cyclesIn(tidy(t, files).output), null);
  files['nodes/api/c/two.c'] = '\n#include "nodes/api/a/two.h"\n';
  assert.deepEqual(cyclesIn(tidy(t, files).output), [
    'nodes/api/c/two.c:2: import cycle: nodes/api/a -> nodes/api/b -> nodes/api/c -> nodes/api/a',
  ]);
});

test('tidy__refuses_cycles_between_modules_of_the_web_app', (t) => {
  const [a, b] = ['clients/web/src/a.tsx', 'clients/web/src/parts/b.ts'];
  const cyclesWith = (text) =>
    cyclesIn(tidy(t, { [a]: "import { b } from './parts/b';\n", [b]: text }).output);
  assert.equal(cyclesWith("import { h } from 'preact';"), null);
  for (const text of [
    "import { a } from '../a';",
    "import type { A } from '../a.tsx';",
    "export * from '../a';",
    "import '../a';",
    "const load = () => import('../a');",
  ]) {
    assert.deepEqual(cyclesWith(text), [`${b}:1: import cycle: ${a} -> ${b} -> ${a}`], text);
  }
});

test('tidy__limits_the_files_of_source_folders', (t) => {
  const { status, output } = tidy(t, {
    ...filesIn('base', 50),
    ...filesIn('views', 51),
    ...filesIn('tests/golden/history', 51),
    ...filesIn('tests/fuzz/corpus/flv', 51),
  });
  assert.equal(status, 1);
  assert.match(output, /^views:1: 51 files.*\ntidy: \d+ files, 1 findings/);
});

test('tidy__refuses_skipped_unit_tests', (t) => {
  const { status, output } = tidy(t, { 'tests/a.c': `void f(void)\n{\n    ${'skip'}();\n}\n` });
  assert.equal(status, 1);
  assert.match(output, /tests\/a.c:3: .*skipped test/);
});

test('tidy__lets_only_the_engine_build_keys', (t) => {
  const put = 'fold_put(txn, "p", 1, "", 0);';
  const { output } = tidy(t, { 'views/chat/a.c': put, 'views/schema/a.c': put });
  assert.deepEqual(output.match(/^\S+(?=:1: only the engine)/gm), ['views/chat/a.c']);
});

test('tidy__refuses_results_of_snprintf_and_silent_cuts', (t) => {
  const refused = {
    'base/sum.c': 'at += (size_t)snprintf(out + at, size - at, "%s", host);',
    'base/broken.c': 'int n =\n    snprintf(out, size, "%s", host);',
    'base/unchecked.c': '(void)vsnprintf(out, size, fmt, args);',
    'base/apart.c': 'return vsnprintf\n    (out, size, fmt, args);',
    'bench/copy.c': '(void)strncpy(out, host, size);',
    'jepsen/join.c': 'strncat(out, host, size);',
  };
  const { output } = tidy(t, {
    ...refused,
    'base/fits.c': '(void)snprintf(out, size, "%d", 1); /* not n = snprintf(...) */',
    'base/measures.c': 'int n = vsnprintf(NULL, 0, fmt, args);',
  });
  const found = output.match(/^\S+(?=:\d+: .*strbuf\.h)/gm);
  assert.deepEqual(found, Object.keys(refused).sort());
  assert.match(output, /broken\.c:2:/);
});

test('tidy__finds_broken_links_in_pages_and_messages', (t) => {
  const docs = 'docs'; // tidy also reads this file
  const { output } = tidy(t, {
    [`${docs}/a.md`]: "# A node's `log`\n[good](#a-nodes-log)\n[bad](#gone)\n[bad](b.md)\n",
    'README.md': `[good](${docs}/a.md#a-nodes-log)\n[bad](${docs}/a.md#gone)\n`,
    'base/a.c': `char *good = "see ${docs}/a.md";\nchar *bad = "see ${docs}/a.md#gone";\n`,
    'clients/web/src/screens/setup.tsx': '',
    'nodes/a.c': 'char *good = "%s/-/setup";\nchar *bad = "%s/-/gone";\n',
    'deploy/a.service': `Documentation=file:/usr/share/doc/weir/${'b'}.md\n`,
  });
  assert.deepEqual(output.match(/^\S+(?=: broken link)/gm), [
    'README.md:2',
    'base/a.c:2',
    'deploy/a.service:1',
    `${docs}/a.md:3`,
    `${docs}/a.md:4`,
    'nodes/a.c:2',
  ]);
});
