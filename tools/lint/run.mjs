// Runs the programs that the linters need.
import { spawn } from 'node:child_process';

/** A linter could not run. This differs from a finding: nothing is known about the files. */
export class LintError extends Error {}

/** Resolves to { status, stdout, stderr }. A missing program or a signal is a LintError. */
export function run(program, args) {
  return new Promise((resolve, reject) => {
    const child = spawn(program, args, { stdio: ['ignore', 'pipe', 'pipe'] });
    const output = { stdout: '', stderr: '' };
    for (const name of Object.keys(output)) {
      child[name].setEncoding('utf8').on('data', (text) => (output[name] += text));
    }
    child.on('error', (error) => reject(new LintError(`cannot run ${program}: ${error.message}`)));
    child.on('close', (status, signal) => {
      if (signal) {
        reject(new LintError(`${program} ${args.join(' ')} ended by ${signal}`));
        return;
      }
      resolve({ status, ...output });
    });
  });
}

/** The standard output of a program that must succeed. */
export async function outputOf(program, args) {
  const { status, stdout, stderr } = await run(program, args);
  if (status !== 0) {
    throw new LintError(`${program} ${args.join(' ')} failed: ${stderr.trim()}`);
  }
  return stdout;
}
