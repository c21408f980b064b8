// Finds calls in the program's C files. A running node can't list its metrics and events, because
// it registers or logs most of them only when it needs them.
import { readdirSync } from 'node:fs';
import { read, sorted } from './project.mts';

export interface Source {
  file: string;
  /** Without comments. */
  text: string;
}

export interface Call {
  source: Source;
  at: number;
  name: string;
  args: string[];
}

const FOLDERS = [
  'base',
  'clients',
  'config',
  'consensus',
  'log',
  'media',
  'net',
  'nodes',
  'proto',
  'store',
  'views',
];
const SKIPPED = /^(web|examples?|node_modules)$/;
const LITERAL = String.raw`"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'`;
const COMMENTS = new RegExp(String.raw`(${LITERAL})|/\*[^]*?\*/`, 'g');

/** The sections of the lists of metrics and events. A file belongs to the first that matches. */
const SUBJECTS: [title: string, files: RegExp][] = [
  ['Relays', /^nodes\/(relay|upstream|services\/relays)\//],
  ['Chat', /^nodes\/chat\//],
  ['Ingest', /^(nodes\/ingest|media\/input)\//],
  ['Transcoding and live video', /^(nodes\/(transcode|services\/(journal|recorder))|media)\//],
  ['Delivery and playback', /^nodes\/(edge|services\/viewers)\//],
  ['Recordings and storage', /^(store|nodes\/maintenance\/(copies|ladder|recordings|uploads))\//],
  ['Payments', /^nodes\/api\/payments\//],
  ['API, accounts and notifications', /^nodes\/(api|site)\//],
  ['Backups', /^(clients\/backup|nodes\/services\/backups)\/|local_backups/],
  ['Homes', /^nodes\/(homes|broker\/placement|services\/directory)\//],
  ['Kafka, consumer groups and transactions', /^nodes\/broker\/(kafka|groups|lag|transactions)\//],
  ['Brokers and the controller', /^nodes\/broker\//],
  ['Raft', /^consensus\//],
  ['Files of the log', /^log\//],
  ['Clients of the log', /^clients\/log\//],
  ['Views and event topics', /^(views\/|nodes\/maintenance\/(events|migrator|rules))/],
  ['Network', /^(net\/|nodes\/detour\/|base\/(admission|auth_guard))/],
  ['The node', /^/],
];

export const subjectOf = (file: string) => SUBJECTS.find(([, files]) => files.test(file))![0];

function filesIn(folder: string): Source[] {
  const entries = sorted(readdirSync(folder, { withFileTypes: true }), ({ name }) => name);
  return entries.flatMap((entry) => {
    const file = `${folder}/${entry.name}`;
    if (entry.isDirectory()) return SKIPPED.test(entry.name) ? [] : filesIn(file);
    return /\.[ch]$/.test(file) ? [{ file, text: read(file) }] : [];
  });
}

const files = FOLDERS.flatMap(filesIn);

export const sources = files
  .filter(({ file }) => file.endsWith('.c'))
  .map(({ file, text }) => ({ file, text: text.replace(COMMENTS, '$1') }));

function macrosIn(text: string): [string, string][] {
  return [...text.matchAll(/^#define (\w+)((?:.*\\\n)*.*)/gm)].map(([, name, body]) => [
    name,
    body,
  ]);
}

const headerMacros = new Map(
  files.filter(({ file }) => file.endsWith('.h')).flatMap(({ text }) => macrosIn(text)),
);

/** Replaces the macros that contain strings with their bodies. Their arguments stay behind them. */
function expanded(text: string, source: Source): string {
  const own = new Map(macrosIn(source.text));
  return text.replace(new RegExp(`${LITERAL}|\\w+`, 'g'), (word) => {
    const body = own.get(word) ?? headerMacros.get(word);
    return body?.includes('"') ? body : word;
  });
}

/** `start` is behind the opening parenthesis. */
function argumentsAt(text: string, start: number): string[] {
  const tokens = new RegExp(`${LITERAL}|[(){},]`, 'g');
  const args = [];
  let depth = 1;
  tokens.lastIndex = start;
  while (depth > 0) {
    const token = tokens.exec(text)!;
    if ('({'.includes(token[0])) depth++;
    if (')}'.includes(token[0])) depth--;
    if (depth === 0 || (depth === 1 && token[0] === ',')) {
      args.push(text.slice(start, token.index).trim());
      start = tokens.lastIndex;
    }
  }
  return args;
}

/** `names` is a regular expression. A function's definition is not a call. */
export function callsOf(names: string): Call[] {
  const pattern = new RegExp(`\\b(${names})\\(`, 'g');
  return sources.flatMap((source) =>
    [...source.text.matchAll(pattern)]
      .map(({ index, 0: found, 1: name }) => ({
        source,
        at: index,
        name,
        args: argumentsAt(source.text, index + found.length).map((arg) => expanded(arg, source)),
      }))
      .filter(({ args }) => !/^(const|enum) /.test(args[0])),
  );
}

/** The contents of the string literals in a piece of C. */
export function stringsIn(text: string): string[] {
  const literals: string[] = text.match(new RegExp(LITERAL, 'g')) ?? [];
  return literals
    .filter((literal) => literal.startsWith('"'))
    .map((literal) => literal.slice(1, -1).replace(/\\(["\\])/g, '$1'));
}
