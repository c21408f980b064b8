// Ends a test file that has left something open, as a failed test may. Node would wait for it, and
// report the failure's reason only afterwards.
import { after, beforeEach } from 'node:test';

const LIMIT_MS = 180_000; // for the file's own `after` hooks

function fail() {
  const open = process.getActiveResourcesInfo().join(', ');
  console.error(`the file has not ended after its last test; still open: ${open}`);
  process.exit(1);
}

// In a benchmark, a hook would add a test report to the output.
if (process.argv[1]?.endsWith('.test.mjs')) {
  let timer;
  after(() => {
    timer = setTimeout(fail, LIMIT_MS).unref();
  });
  beforeEach(() => clearTimeout(timer)); // a file may define further tests after a wait
}
