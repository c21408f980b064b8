// The options of a node, and the example of `weir plan`.
import { code, section, table } from './markdown.mts';
import { weir, type Output } from './project.mts';

export function options(): Output[] {
  const help = weir('node', '--help-config');
  const rows = [...help.matchAll(/^(\S+)( \(repeated\))?\n {4}(.*)\n {4}takes (.*)$/gm)].map(
    ([, name, repeated = '', meaning, takes]) => [code(name) + repeated, meaning, takes],
  );
  return [section('docs/reference/options.md', table(['option', 'meaning', 'takes'], rows))];
}

export function plan(): Output[] {
  const args = ['plan', '--streams', '100k', '--viewers', '10M', '--top', '1M'];
  const excerpt = weir(...args)
    .replace(/^Busy cores:[^]*?\n\n/m, '...\n\n')
    .replace(/^ +[0-4]?\d % .*\n/gm, '');
  const example = `$ weir ${args.join(' ')}\n${excerpt}`.replace(/^(?=.)/gm, '    ');
  return [section('docs/operating/sizing.md', example)];
}
