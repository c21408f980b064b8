// The kind `sanitized`, on a program with planted faults and with the real sandbox.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { top } from './checkout.mjs';
import { assertFails, assertPasses, nodeTest, project } from './project.mjs';

const PROGRAM = `
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>
#include "media/sandbox.h"

static void planted(const char *fault)
{
    char *volatile bytes = malloc(4);
    volatile int number = INT_MAX;
    if (strcmp(fault, "overflow") == 0) bytes[4] = 1;
    if (strcmp(fault, "undefined") == 0) number++;
    if (strcmp(fault, "abort") == 0) abort();
    if (strcmp(fault, "leak") != 0) free(bytes);
}

int main(int argc, char **argv)
{
    struct error err;
    if (strcmp(argv[1], "command") == 0) {
        for (int i = 0; i < 10; i++) planted(argv[2]);
    } else if (strcmp(argv[1], "sandboxed") == 0) {
        if (sandbox_enter(2, 1 << 30, &err) == 0) planted(argv[2]);
        _exit(0);
    } else if (fork() == 0) {
        if (getuid() == 0) setuid(65534);
        execle("/proc/self/exe", "weir", "sandboxed", argv[2], NULL, (char *[]){NULL});
    }
    wait(NULL);
    return 0;
}
`;

function build(checkout) {
  checkout.write({ 'planted.c': PROGRAM, 'build-asan/libweir_names.so': '' });
  checkout.write({ 'build-asan/libweir_slow_sync.so': '' });
  const flags = ['-g1', '-fsanitize=address,undefined', '-fno-sanitize-recover=all'];
  const real = [
    'tests/sanitized/reports.c',
    'media/sandbox.c',
    'base/error.c',
    'base/system/device_broker.c',
    'base/text/strbuf.c',
    'base/text/utf8.c',
  ];
  const sources = ['-D_GNU_SOURCE', `-I${top}`, 'planted.c', ...real.map((f) => join(top, f))];
  const result = checkout.run('cc', [...flags, ...sources, '-lseccomp', '-o', 'build-asan/weir']);
  assert.equal(result.status, 0, result.output);
}

test('sanitized__a_report_of_any_process_fails_a_test_that_passes', (t) => {
  const checkout = project(t);
  build(checkout);
  const run = (body) => {
    const text = `import { spawnSync } from 'node:child_process';\n${nodeTest(body)}`;
    checkout.write({ 'tests/e2e/a/one.test.mjs': text });
    const env = { WEIR_E2E_LOGS: checkout.folder };
    return checkout.run('tools/dev/one_test.sh', ['sanitized/a/one'], env);
  };
  const toLog = "{ stdio: ['ignore', 'ignore', fs.openSync('log', 'w')] }";
  const start = (...args) => `spawnSync(process.env.WEIR_BIN, ${JSON.stringify(args)}, ${toLog});`;

  assertPasses(run(start('child', 'none')), /no report from 2 processes/);
  assertFails(run(start('child', 'overflow')), /pass 1[^]*heap-buffer-overflow[^]*planted\.c:\d/);
  assertFails(run(start('child', 'undefined')), /pass 1[^]*signed integer overflow/);
  assertFails(run(start('child', 'abort')), /pass 1[^]*AddressSanitizer: ABRT/);
  assertFails(run(start('command', 'leak')), /pass 1[^]*detected memory leaks/);
  assertFails(run(`${start('child', 'none')} throw new Error('own');`), /fail 1[^]*no report/);
  assertFails(run(''), /has not run the program with sanitizers/);
});
