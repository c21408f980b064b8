// Pieces of the API's reference. Its descriptions are in English, whatever the page's language is.
import { copy } from '../parts/field';
import { t } from '../text';
import { sentence, type Entry } from './description';
import { resolved, typeOf, type FieldRow, type Schema, type Schemas } from './schema';

/** Limits from here on only come from the size of an integer. */
const NO_LIMIT = 2 ** 31 - 1;

/** Backticks mark code. */
export function Prose({ text }: { text: string }) {
  return (
    <span lang="en" dir="ltr">
      {text.split('`').map((part, i) => (i % 2 ? <code key={i}>{part}</code> : part))}
    </span>
  );
}

export function Signature({ entry }: { entry: Entry }) {
  return (
    <code class="signature" lang="en" dir="ltr">
      <b data-verb={entry.verb}>{entry.verb}</b>{' '}
      {entry.title.split(/(?=\/)/).flatMap((part, i) => [i > 0 && <wbr key={i} />, part])}
    </code>
  );
}

export function Example({ title, text }: { title: string; text: string }) {
  return (
    <div class="example">
      <div class="row">
        <h3 class="grow">{title}</h3>
        <button type="button" class="btn" onClick={() => void copy(text)}>
          {t.apiCopy}
        </button>
      </div>
      <pre lang="en" dir="ltr">
        <code>{text}</code>
      </pre>
    </div>
  );
}

function limitsOf(schema: Schema): string[] {
  const { minimum = 0, maximum = NO_LIMIT, maxLength, maxItems, items } = schema;
  const maxBytes = schema['x-maxBytes'];
  return [
    maximum < NO_LIMIT ? t.apiRange(minimum, maximum) : '',
    maxLength ? t.apiCharacters(schema.minLength ?? 0, maxLength) : '',
    maxBytes ? t.apiBytes(schema['x-minBytes'] ?? 0, maxBytes) : '',
    maxItems ? t.apiItems(maxItems) : '',
    ...(items ? limitsOf(items) : []),
  ].filter(Boolean);
}

function Field({ row, schemas }: { row: FieldRow; schemas: Schemas }) {
  const notes = [
    ...(row.isRequired ? [] : [t.apiOptional]),
    ...limitsOf(resolved(row.schema, schemas)),
  ];
  return (
    <div>
      <dt>
        <code dir="ltr">{row.name}</code>
      </dt>
      <dd>
        <p class="muted small">
          <code dir="ltr">{typeOf(row.schema, schemas)}</code>
          {notes.map((note) => ` · ${note}`)}
        </p>
        <Prose text={sentence(row.about)} />
      </dd>
    </div>
  );
}

interface FieldsProps {
  title: string;
  rows: FieldRow[];
  schemas: Schemas;
}

export function Fields({ title, rows, schemas }: FieldsProps) {
  if (rows.length === 0) return null;
  return (
    <div>
      <h3>{title}</h3>
      <dl class="api-fields">
        {rows.map((row) => (
          <Field key={row.name} row={row} schemas={schemas} />
        ))}
      </dl>
    </div>
  );
}
