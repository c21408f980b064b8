// The list of all log events, from the places that log them (base/logging.h) and events.txt.
import { callsOf, sources, stringsIn, subjectOf, type Call } from './c_source.mts';
import * as md from './markdown.mts';
import { grouped, meaningsOf, problems, sorted, unique, type Output } from './project.mts';

const MEANINGS = 'tools/reference/events.txt';
const LEVELS = ['error', 'warn', 'info', 'debug'];

interface Use {
  file: string;
  name: string;
  levels: string[];
  fields: string[];
}

/** Files that log an event whose name is in a variable, and patterns that find these names. */
const NAMED_ELSEWHERE: Record<string, RegExp> = {
  'nodes/broker/topics/plan.c': /\[TOPIC_\w+\] = "(topic_\w+)"/g,
  'nodes/ingest/udp/input.c': /\.listening_event = "(\w+)"/g,
  'nodes/maintenance/recordings/recordings.c': /recordings_log_task\(\w+, "(\w+)"/g,
  'nodes/runtime/children/child.c': /(?:child_log_end\([^"()]*|\.failed_event = )"(\w+)"/g,
};

const levelsIn = (text: string) =>
  LEVELS.filter((level) => text.includes(`LOG_${level.toUpperCase()}`));

/** A level in a variable is one of those that the file with the event's name mentions. */
function levelsOf(argument: string, fileText: string): string[] {
  return [levelsIn(argument), levelsIn(fileText)].find((levels) => levels.length > 0) ?? ['error'];
}

function fieldsOf(format: string): string[] {
  const text = stringsIn(format)
    .join('')
    .replace(/"[^"]*"/g, '');
  return [...text.matchAll(/(?<!\S)([a-z][\w.]*)=/g)].map(([, field]) => field);
}

function usesOf({ source, name: callee, args }: Call): Use[] {
  const [level, event, format] = callee === 'log_event' ? args : [callee.toUpperCase(), ...args];
  const fields = fieldsOf(format);
  const names = stringsIn(event);
  if (names.length > 0) {
    /* In `a ? LOG_WARN : LOG_INFO, a ? "x" : "y"`, each name has its own level. */
    const [condition, ...choices] = level.split(/ \? | : /);
    const isPaired = names.length > 1 && event.startsWith(`${condition} ?`);
    return names.map((name, i) => ({
      file: source.file,
      name,
      levels: levelsOf(isPaired ? choices[i] : level, source.text),
      fields,
    }));
  }
  const pattern = NAMED_ELSEWHERE[source.file];
  if (pattern === undefined) {
    problems.add(`${source.file}: tools/reference/events.mts can't find the names of ${event}`);
    return [];
  }
  return sources.flatMap(({ file, text }) =>
    [...text.matchAll(pattern)].map(([, name]) => ({
      file,
      name,
      levels: levelsOf(level, text),
      fields,
    })),
  );
}

export function events(): Output[] {
  const all = callsOf('log_(?:error|warn|info|debug|event)').flatMap(usesOf);
  const meanings = meaningsOf(
    MEANINGS,
    all.map(({ name }) => name),
  );
  const rows = grouped(
    sorted(all, ({ name }) => name),
    ({ name }) => name,
  ).map(([name, uses]) => ({
    subject: subjectOf(uses[0].file),
    cells: [
      md.code(name),
      LEVELS.filter((level) => uses.some(({ levels }) => levels.includes(level))).join(', '),
      meanings.get(name) ?? '',
      unique(uses.flatMap(({ fields }) => fields))
        .map(md.code)
        .join(', '),
    ],
  }));
  const subjects = grouped(
    sorted(rows, ({ subject }) => subject),
    ({ subject }) => subject,
  );
  return [
    md.page(
      'docs/reference/monitoring/log-events.md',
      'All log events',
      md.paragraph(
        'Nodes and relays write these events to standard error, ' +
          '[one per line](../health.md#log-events). A line may have only some of the fields. ' +
          'The [runbook](../runbook.md) has the steps for events that belong to an alert.',
      ),
      md.list(subjects.map(([subject]) => md.linkTo(subject))),
      ...subjects.flatMap(([subject, rows]) => [
        md.heading(2, subject),
        md.table(
          ['event', 'level', 'meaning', 'fields'],
          rows.map(({ cells }) => cells),
        ),
      ]),
    ),
  ];
}
