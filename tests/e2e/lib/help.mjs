// What the program says about itself.
import { execFileSync } from 'node:child_process';
import { weir } from './cluster.mjs';

/** The output of `weir COMMAND --help`. `command` is like 'log produce', or '' for the program. */
export function helpOf(command) {
  const words = command.split(' ').filter(Boolean);
  return execFileSync(weir, [...words, '--help'], { encoding: 'utf8' });
}

/** All commands, such as 'node' and 'log produce'. */
export function commands(group = '') {
  const prefix = `weir ${group}`.trim();
  const lines = helpOf(group).matchAll(new RegExp(`^ +${prefix} (\\S+) (COMMAND)?`, 'gm'));
  return [...lines].flatMap(([, word, isGroup]) => {
    const name = `${group} ${word}`.trim();
    return isGroup ? commands(name) : [name];
  });
}
