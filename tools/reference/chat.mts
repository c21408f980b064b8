// The commands of the web app's message box, with the texts of its /help.
import { COMMANDS, type Slash } from '../../clients/web/src/chat/slash/table.ts';
import * as md from './markdown.mts';
import { problems, read, type Output } from './project.mts';

const TEXTS = 'clients/web/texts/en/commands.arb';
const OPTIONAL = ['time', 'reason'];
const UNITS: [string, number][] = [
  ['days', 86_400],
  ['h', 3600],
  ['s', 1],
];

function duration(seconds: number): string {
  const [unit, size] = UNITS.find(([, size]) => seconds % size === 0)!;
  return `${seconds / size} ${unit}`;
}

function usageOf({ name, takes }: Slash): string {
  const words = takes.map((word) => (OPTIONAL.includes(word) ? `[${word}]` : word).toUpperCase());
  return md.code([`/${name}`, ...words].join(' '));
}

function effectOf({ name, about, time }: Slash, texts: Record<string, string>): string {
  /* In /help, these texts refer to the line above them. */
  if (about === 'off') return `Ends ${md.code(`/${name.replace(/off$/, '')}`)}.`;
  if (/^un(mod|vip)$/.test(name)) return `Undoes ${md.code(`/${name.slice('un'.length)}`)}.`;
  const text = texts[`slashAbout.${about}`];
  if (text === undefined) problems.add(`${TEXTS}: describe /${name}`);
  return md.sentence(text ?? '') + (time ? ` TIME is at most ${duration(time.maxS)}.` : '');
}

export function chatCommands(): Output[] {
  const texts: Record<string, string> = JSON.parse(read(TEXTS));
  const rows = COMMANDS.map((command) => [
    usageOf(command),
    command.right,
    effectOf(command, texts),
  ]);
  return [md.section('docs/reference/moderation.md', md.table(['command', 'for', 'effect'], rows))];
}
