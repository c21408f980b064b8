// A program that runs beside the tests, with its output and exit status. None outlives the tests of
// its file.
import { spawn } from 'node:child_process';
import { basename, dirname } from 'node:path';
import { after } from 'node:test';

const all = new Set();
const killAll = () => all.forEach((child) => child.kill('SIGKILL'));
// In a benchmark, a hook would add a test report to the output.
if (process.argv[1]?.endsWith('.test.mjs')) after(killAll);
else process.on('exit', killAll);

/** The environment that preloads a library. The loader splits LD_PRELOAD at spaces. */
export function preloading(library) {
  if (!library?.includes(' ')) return { LD_PRELOAD: library };
  return { LD_PRELOAD: basename(library), LD_LIBRARY_PATH: dirname(library) };
}

export class Child {
  /** `stdio` as for spawn: the output of piped streams is in `out` or `err`. */
  constructor(program, args, { stdio = ['ignore', 'pipe', 'pipe'], env = process.env } = {}) {
    this.out = this.err = '';
    this.process = spawn(program, args, { stdio, env });
    this.process.stdout?.on('data', (d) => {
      this.out += d;
    });
    this.process.stderr?.on('data', (d) => {
      this.err += d;
    });
    all.add(this);
    // Not 'exit', which may precede the last output.
    this.ended = new Promise((done) =>
      this.process.once('close', (code, signal) => {
        all.delete(this);
        done({ code, signal });
      }),
    );
  }

  get stdin() {
    return this.process.stdin;
  }

  kill(signal = 'SIGKILL') {
    this.process.kill(signal);
  }
}
