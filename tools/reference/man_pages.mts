// Reads the commands from the pages that `weir manual` writes (clients/cli/help/manual.c). Unlike
// --help, they are not wrapped, and one run of the program writes all of them.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { read, weir } from './project.mts';

/** The `term` of a flag is like `-c, --config=FILE`. Bold text has become `code`. */
export interface Definition {
  term: string;
  text: string;
}

export interface Command {
  /** Such as `weir log produce`. */
  name: string;
  usages: string[];
  /** The paragraphs before and after the flags. */
  about: string[];
  notes: string[];
  flags: Definition[];
  takesClusterFlags: boolean;
}

export interface Group {
  name: string;
  summary: string;
  commands: Command[];
}

const CLUSTER_NOTE = /^It takes the cluster options/;
const ESCAPES: Record<string, string> = {
  '-': '-',
  '&': '',
  e: '\\',
  '(aq': "'",
  '(dq': '"',
  '(ha': '^',
  '(ti': '~',
  fB: '`',
  fI: '`',
  fR: '`',
};

function textOf(roff: string): string {
  const text = roff.replace(/\\(\(..|f.|.)/g, (found, name: string) => ESCAPES[name] ?? found);
  return text.replaceAll('\n.br\n', '\n').trim();
}

const plainOf = (roff: string) => textOf(roff).replaceAll('`', '');

function definitionsIn(roff: string): Definition[] {
  return [...roff.matchAll(/^\.TP\n(.*)\n(.*(?:\n\.br\n.*)*)/gm)].map(([, term, text]) => ({
    term: plainOf(term),
    text: textOf(text).replaceAll('\n', ' '),
  }));
}

function paragraphsIn(roff: string): string[] {
  return roff.split(/^\.PP\n/m).map((text) => textOf(text).replaceAll('\n', ' '));
}

function commandOf(roff: string): Command {
  const [, usage, body] = /^([^]*?)\n\.(?:PP|SH DESCRIPTION)\n([^]*)/.exec(roff)!;
  const [before, after = ''] = body.split(/(?:^\.TP\n.*\n.*\n(?:\.br\n.*\n)*)+/m);
  const [about, notes] = [before, after].map((part) => paragraphsIn(part).filter(Boolean));
  const usages = plainOf(usage).split('\n');
  return {
    name: usages[0].split(' [OPTION')[0],
    usages,
    about: about.filter((text) => !CLUSTER_NOTE.test(text)),
    notes: notes.filter((text) => !CLUSTER_NOTE.test(text)),
    flags: definitionsIn(body),
    takesClusterFlags: [...about, ...notes].some((text) => CLUSTER_NOTE.test(text)),
  };
}

function commandsIn(page: string): Command[] {
  const [, body] = /^\.SH SYNOPSIS\n([^]*)^\.SH SEE ALSO/m.exec(page)!;
  const [alone, ...several] = body.split(/^\.SS .*\n/m);
  return (several.length > 0 ? several : [alone]).map(commandOf);
}

export function readManPages(): { groups: Group[]; clusterFlags: Definition[] } {
  const dir = mkdtempSync(join(tmpdir(), 'weir-docs-'));
  try {
    weir('manual', dir);
    const [index, shared] = read(join(dir, 'man1/weir.1')).split('.SH CLUSTER OPTIONS');
    const groups = definitionsIn(index).map(({ term, text }) => {
      const name = term.slice('weir-'.length, -'(1)'.length);
      return { name, summary: text, commands: commandsIn(read(join(dir, `man1/weir-${name}.1`))) };
    });
    return { groups, clusterFlags: definitionsIn(shared) };
  } finally {
    rmSync(dir, { recursive: true });
  }
}
