// A temporary git repository with a released commit, in which tests plant faults.
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

export const top = fileURLToPath(new URL('../..', import.meta.url));

// A git hook that runs the tests sets variables that would point git at the real repository.
const env = Object.fromEntries(
  Object.entries(process.env).filter(([name]) => !/^(GIT_|NODE_TEST_)/.test(name)),
);

export class Checkout {
  constructor(t, releasedFiles = {}) {
    this.folder = mkdtempSync(join(tmpdir(), 'weir-tools-'));
    t.after(() => rmSync(this.folder, { recursive: true }));
    this.git('init', '--quiet');
    this.copy('.gitignore', '.clang-tidy');
    this.write(releasedFiles);
    this.released = this.commit();
  }

  git(...args) {
    const user = ['-c', 'user.name=test', '-c', 'user.email=test@localhost'];
    const options = { cwd: this.folder, encoding: 'utf8', stdio: 'pipe' };
    options.env = { ...env, GIT_CONFIG_GLOBAL: '/dev/null' };
    return execFileSync('git', [...user, ...args], options).trim();
  }

  commit() {
    this.git('add', '--all');
    this.git('commit', '--quiet', '--message', 'Change');
    return this.git('rev-parse', 'HEAD');
  }

  /** files: { path: text } */
  write(files) {
    for (const [path, text] of Object.entries(files)) {
      mkdirSync(dirname(join(this.folder, path)), { recursive: true });
      writeFileSync(join(this.folder, path), text, { mode: 0o755 });
    }
  }

  /** Copies files of the real checkout. */
  copy(...paths) {
    for (const path of paths) this.write({ [path]: readFileSync(join(top, path)) });
  }

  /** Returns { status, stdout, output }. */
  run(program, args, moreEnv = {}) {
    const options = { cwd: this.folder, encoding: 'utf8', env: { ...env, ...moreEnv } };
    const { status, stdout, stderr, error } = spawnSync(program, args, options);
    if (error) throw error;
    return { status, stdout, output: stdout + stderr };
  }
}
