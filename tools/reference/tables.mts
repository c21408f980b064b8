// A page for the tables of each topic's view, and the list of what outlasts a deletion.
import * as md from './markdown.mts';
import { grouped, sorted, weir, type Output } from './project.mts';

const INDEX = 'docs/reference/data-model.md';
const KINDS = ['user', 'channel'] as const;

/** A row of `weir views schema`. */
interface Table {
  topic: string;
  table: string;
  about: string;
  key: string[];
  value: string | null;
  layout: string | null;
  secret: boolean;
  with_user: string | null;
  with_channel: string | null;
  exported_as: string | null;
}

/** Every topic has the engine's tables. */
const pageOf = (t: Table) => (t.table.startsWith('engine_') ? 'engine' : t.topic);
const titleOf = (page: string) =>
  page === 'engine' ? 'Tables of every topic' : `Tables of the topic ${md.code(page)}`;

function valueOf({ value, layout }: Table): string {
  if (value === null) return 'none';
  if (layout === null) return `the message ${md.code(value)}`;
  return value === 'number'
    ? `a number (${md.escaped(layout)})`
    : md.code(layout.replaceAll('`', ''));
}

function describe(t: Table): string {
  const facts = [
    `Key: ${t.key.map(md.code).join(', ') || 'none; the table has one entry'}`,
    `Value: ${valueOf(t)}`,
    t.with_user && `After a user's deletion: ${t.with_user}`,
    t.with_channel && `After a channel's deletion: ${t.with_channel}`,
    t.exported_as && `In a user's data export: ${md.code(t.exported_as)}`,
    t.secret && '`weir views dump` hides its values',
  ];
  return md.blocks(
    md.heading(2, t.table),
    md.paragraph(md.escaped(t.about)),
    md.list(facts.filter((fact) => typeof fact === 'string').map((fact) => `${fact}.`)),
  );
}

function afterDeletion(all: Table[]): string {
  const fates = KINDS.flatMap((kind) =>
    all.map((t) => ({ kind, table: t.table, fate: t[`with_${kind}`] ?? 'erased' })),
  ).filter(({ fate }) => !/^erased( by \w+)?$/.test(fate));
  const nameOf = ([table, rows]: [string, typeof fates]) =>
    md.code(table) + (rows.every(({ kind }) => kind === rows[0].kind) ? ` (${rows[0].kind})` : '');
  return grouped(fates, ({ fate }) => fate)
    .map(([fate, rows]) =>
      md.item(
        `*${fate}:* ${grouped(rows, ({ table }) => table)
          .map(nameOf)
          .join(', ')}`,
      ),
    )
    .sort()
    .join('');
}

export function tables(): Output[] {
  const all: Table[] = JSON.parse(weir('views', 'schema')).tables;
  const pages = grouped(sorted(all, pageOf), pageOf);
  const intro = 'The [data model](../data-model.md#tables) explains the notation.\n';
  return [
    md.section(INDEX, md.list(pages.map(([page]) => `[${titleOf(page)}](tables/${page}.md)`))),
    md.section(INDEX, afterDeletion(all), 'generated fates'),
    ...pages.map(([page, rows]) => {
      const byName = grouped(
        sorted(rows, ({ table }) => table),
        ({ table }) => table,
      );
      return md.page(
        `docs/reference/tables/${page}.md`,
        titleOf(page),
        intro,
        ...byName.map(([, [first]]) => describe(first)),
      );
    }),
  ];
}
