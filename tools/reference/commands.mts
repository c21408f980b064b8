// A page for each group of commands, and their index.
import { basename, relative } from 'node:path';
import { readManPages, type Command, type Definition, type Group } from './man_pages.mts';
import * as md from './markdown.mts';
import { linesOf, problems, read, type Output } from './project.mts';

const EXAMPLES = 'tools/reference/examples.txt';
const FOLDER = 'docs/reference/cli';
const INDEX = 'docs/reference/cli.md';

/** The pages below docs/ that explain each group. */
const GUIDES: Record<string, string[]> = {
  node: ['operating/configuration', 'reference/options'],
  relay: ['operating/relays', 'reference/relays'],
  doctor: ['operating/doctor'],
  init: ['operating/install'],
  join: ['operating/install'],
  plan: ['operating/sizing', 'reference/plan'],
  log: ['reference/log', 'internals/storage'],
  topic: ['operating/kafka-topics', 'reference/topics'],
  access: ['reference/log-users'],
  cluster: [
    'operating/nodes/add',
    'operating/nodes/restart',
    'operating/nodes/remove',
    'operating/homes',
    'operating/recover',
  ],
  relays: ['operating/relays', 'operating/relay-drain'],
  chat: ['reference/chat'],
  user: ['operating/accounts', 'operating/abuse'],
  group: ['streaming/class', 'reference/groups'],
  channel: [
    'streaming/encoders',
    'streaming/settings',
    'streaming/restreaming',
    'streaming/cameras',
    'operating/abuse',
    'operating/delete-channel',
  ],
  broadcast: ['streaming/recordings', 'streaming/recordings-cut', 'streaming/recordings-limits'],
  schedule: ['streaming/schedule', 'streaming/reruns'],
  recording: ['streaming/uploads'],
  captions: ['streaming/captions'],
  trash: ['streaming/recordings', 'operating/delete-channel'],
  sub: ['operating/payments'],
  ledger: ['operating/payouts'],
  backup: ['operating/backup', 'operating/backup/verify', 'reference/backup'],
  health: ['reference/health'],
  https: ['operating/https'],
  domain: ['operating/domain'],
  restore: ['operating/restore', 'reference/restore'],
  views: ['reference/data-model'],
  replay: ['internals/views'],
};

function guideLink(guide: string): string {
  const file = `docs/${guide}.md`;
  const title = /^# (.*)/.exec(read(file))?.[1] ?? basename(guide);
  return `[${title}](${relative(FOLDER, file)})`;
}

const flagsIn = (text: string): string[] => text.match(/(?<!\S)--[a-z][\w-]*/g) ?? [];

/** The help has flags and options without markup. */
const marked = (text: string) =>
  md.escaped(
    text.replace(/`[^`]*`|(?<![\w-])--[a-z][\w-]*/g, (found) => md.code(found.replaceAll('`', ''))),
  );

const flagList = (flags: Definition[]) =>
  md.list(flags.map(({ term, text }) => `${md.code(term)}: ${md.sentence(marked(text))}`));

const isExampleOf = ({ name }: Command, line: string) => `${line} `.startsWith(`${name} `);

function checkExamples(command: Command, examples: string[], clusterFlags: Definition[]): void {
  const flags = command.takesClusterFlags ? [...command.flags, ...clusterFlags] : command.flags;
  const known = flags.flatMap(({ term }) => flagsIn(term));
  if (examples.length === 0) problems.add(`${EXAMPLES}: add an example of ${command.name}`);
  for (const flag of examples.flatMap(flagsIn)) {
    if (!known.includes(flag)) problems.add(`${EXAMPLES}: ${command.name} has no flag ${flag}`);
  }
}

function describe(command: Command, examples: string[]): string {
  const paragraphs = (texts: string[]) => texts.map((text) => md.paragraph(marked(text)));
  const shared = 'It takes the [cluster flags](../cli.md#reaching-the-cluster).\n';
  return md.blocks(
    md.fenced('text', command.usages),
    ...paragraphs(command.about),
    flagList(command.flags),
    command.takesClusterFlags ? shared : '',
    ...paragraphs(command.notes),
    examples.length > 1 ? 'Examples:\n' : 'Example:\n',
    md.fenced('sh', examples),
  );
}

function groupPage(
  { name, summary, commands }: Group,
  examplesOf: (command: Command) => string[],
): Output {
  const guides = (GUIDES[name] ?? []).map(guideLink);
  const isAlone = commands[0].name === `weir ${name}`;
  return md.page(
    `${FOLDER}/${name}.md`,
    `weir ${name}`,
    md.paragraph(
      `${md.sentence(summary)} The [command line](../cli.md) describes what all commands share.`,
    ),
    ...commands.map((command) =>
      md.blocks(isAlone ? '' : md.heading(2, command.name), describe(command, examplesOf(command))),
    ),
    guides.length > 0 ? md.blocks(md.heading(2, 'See also'), md.list(guides)) : '',
  );
}

function indexItem({ name, summary, commands }: Group): string {
  const verbs = commands.flatMap((command) => command.name.split(' ').slice(2)).map(md.code);
  const line = `[${md.code(`weir ${name}`)}](cli/${name}.md): ${summary}`;
  return verbs.length > 0 ? `${line} (${verbs.join(', ')})` : line;
}

export function commands(): Output[] {
  const { groups, clusterFlags } = readManPages();
  const all = groups.flatMap((group) => group.commands);
  const examples = linesOf(EXAMPLES);
  const examplesOf = (command: Command) => examples.filter((line) => isExampleOf(command, line));
  for (const command of all) checkExamples(command, examplesOf(command), clusterFlags);
  for (const line of examples) {
    if (!all.some((command) => isExampleOf(command, line)))
      problems.add(`${EXAMPLES}: no such command: ${line}`);
  }
  return [
    md.section(INDEX, md.list(groups.map(indexItem))),
    md.section(INDEX, flagList(clusterFlags), 'generated flags'),
    ...groups.map((group) => groupPage(group, examplesOf)),
  ];
}
