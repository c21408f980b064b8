// What the program says about itself. Hundreds of these calls must not block the event loop: fetch
// would afterwards use a connection that a node has closed meanwhile.
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { weir } from './cluster.mjs';

/** The output of `weir COMMAND --help`. `command` is like 'log produce', or '' for the program. */
export async function helpOf(command) {
  const words = command.split(' ').filter(Boolean);
  return (await promisify(execFile)(weir, [...words, '--help'])).stdout;
}

/** All commands, such as 'node' and 'log produce'. */
export async function commands(group = '') {
  const prefix = `weir ${group}`.trim();
  const lines = (await helpOf(group)).matchAll(new RegExp(`^ +${prefix} (\\S+) (COMMAND)?`, 'gm'));
  const names = [];
  for (const [, word, isGroup] of lines) {
    const name = `${group} ${word}`.trim();
    names.push(...(isGroup ? await commands(name) : [name]));
  }
  return names;
}
