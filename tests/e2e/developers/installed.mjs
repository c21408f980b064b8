// A folder outside the checkout, into which npm has installed the client library's archive.
import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { top } from '../lib/cluster.mjs';

const run = promisify(execFile);
const MODULES = join(top, 'tests/e2e/node_modules');

/** ./dev package copies this file. */
const ARCHIVE = join(top, 'clients/web/dist/sdk/weir-client.tgz');

/** `source` is a path or a URL. The tests' own copies of the packages `lent` replace a registry. */
export async function install(t, { source = ARCHIVE, lent = [] } = {}) {
  const folder = mkdtempSync(join(tmpdir(), 'weir-client-'));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  writeFileSync(join(folder, 'package.json'), '{"type": "module"}');
  const options = ['--no-audit', '--no-update-notifier', '--noproxy=127.0.0.1', '--cache=cache'];
  await run('npm', ['install', ...options, source], { cwd: folder });
  for (const name of lent) {
    const link = join(folder, 'node_modules', name);
    mkdirSync(dirname(link), { recursive: true });
    symlinkSync(join(MODULES, name), link);
  }
  return folder;
}

/** Resolves with tsc's findings. */
export function compile(folder, ...options) {
  const tsc = join(MODULES, 'typescript/bin/tsc');
  return run(process.execPath, [tsc, ...options], { cwd: folder }).then(
    () => '',
    (error) => error.stdout || error.message,
  );
}
