// JSON schemas as rows of a table, and as example values.

export interface Schema {
  $ref?: string;
  type?: string;
  format?: string;
  description?: string;
  const?: string;
  enum?: string[];
  anyOf?: Schema[];
  oneOf?: Schema[];
  items?: Schema;
  properties?: Record<string, Schema>;
  required?: string[];
  additionalProperties?: Schema;
  minimum?: number;
  maximum?: number;
  minLength?: number;
  maxLength?: number;
  maxItems?: number;
  'x-minBytes'?: number;
  'x-maxBytes'?: number;
}

/** The named schemas of a document. A schema refers only to earlier ones, so there is no cycle. */
export type Schemas = Record<string, Schema>;

export interface FieldRow {
  /** Such as `followers[].user`. */
  name: string;
  schema: Schema;
  isRequired: boolean;
  about: string;
}

export const nameOf = (ref: string) => ref.slice(ref.lastIndexOf('/') + 1);

export function resolved(schema: Schema, schemas: Schemas): Schema {
  if (!schema.$ref) return schema;
  const { $ref, ...own } = schema;
  return { ...resolved(schemas[nameOf($ref)] ?? {}, schemas), ...own };
}

const choicesOf = (schema: Schema) => schema.anyOf ?? schema.oneOf;

/** In the notation of TypeScript. */
export function typeOf(given: Schema, schemas: Schemas): string {
  const schema = resolved(given, schemas);
  if (given.$ref && schema.properties) return nameOf(given.$ref);
  const words = schema.const === undefined ? schema.enum : [schema.const];
  if (words) return words.map((word) => JSON.stringify(word)).join(' | ');
  const choices = choicesOf(schema);
  if (choices) return [...new Set(choices.map((choice) => typeOf(choice, schemas)))].join(' | ');
  if (schema.items) {
    const item = typeOf(schema.items, schemas);
    return item.includes(' | ') ? `(${item})[]` : `${item}[]`;
  }
  if (!schema.additionalProperties) return schema.type ?? 'object';
  return `Record<string, ${typeOf(schema.additionalProperties, schemas)}>`;
}

/** A field that only some of the choices have is optional. */
function fieldsOfChoices(choices: Schema[], schemas: Schemas, path: string): FieldRow[] {
  const lists = choices.map((one) => fieldsOf(one, schemas, path)).filter(({ length }) => length);
  const isAlways = (name: string) =>
    lists.every((list) => list.some((row) => row.name === name && row.isRequired));
  return lists
    .flat()
    .filter((row, i, all) => all.findIndex(({ name }) => name === row.name) === i)
    .map((row) => ({ ...row, isRequired: isAlways(row.name) }));
}

/** The fields of an object, each followed by the fields inside it. */
export function fieldsOf(given: Schema, schemas: Schemas, path = ''): FieldRow[] {
  const schema = resolved(given, schemas);
  const choices = choicesOf(schema);
  if (choices) return fieldsOfChoices(choices, schemas, path);
  if (schema.items) return fieldsOf(schema.items, schemas, `${path}[]`);
  if (schema.additionalProperties)
    return fieldsOf(schema.additionalProperties, schemas, `${path}.*`);
  return Object.entries(schema.properties ?? {}).flatMap(([key, field]) => {
    const name = path === '' ? key : `${path}.${key}`;
    const isRequired = schema.required?.includes(key) ?? false;
    const about = resolved(field, schemas).description ?? '';
    return [{ name, schema: field, isRequired, about }, ...fieldsOf(field, schemas, name)];
  });
}

const EXAMPLE_TIME_MS = Date.UTC(2027, 0, 1, 18);
const EXAMPLE_SPAN_MS = 60_000;
const EXAMPLE_TEXTS: Record<string, string> = {
  name: 'alice',
  channel: 'alice',
  room: 'alice',
  owner: 'alice',
  user: 'bob',
  title: 'Pottery for beginners',
  text: 'Hello',
  language: 'en',
  currency: 'EUR',
  email: 'alice@example.org',
};

function exampleNumber(name: string, { minimum = 0, maximum = Infinity }: Schema): number {
  const isTime = /^(now|time|created|started|ended|since|until|expires)_ms$/.test(name);
  const spans = name.endsWith('_ms') ? EXAMPLE_SPAN_MS : 1;
  const usual = name === 'seconds' ? EXAMPLE_SPAN_MS / 1000 : spans;
  return Math.min(Math.max(isTime ? EXAMPLE_TIME_MS : usual, minimum), maximum);
}

/** A value that fits the schema. A word in capitals is for the reader to replace. */
export function exampleOf(given: Schema, schemas: Schemas, name = 'text'): unknown {
  const schema = resolved(given, schemas);
  const [choice] = choicesOf(schema) ?? [];
  if (choice) return exampleOf(choice, schemas, name);
  if (schema.const !== undefined) return schema.const;
  if (schema.enum) return schema.enum.find(Boolean) ?? '';
  if (schema.items) return [exampleOf(schema.items, schemas, name)];
  if (schema.type === 'string') return EXAMPLE_TEXTS[name] ?? name.toUpperCase();
  if (schema.type === 'integer' || schema.type === 'number') return exampleNumber(name, schema);
  if (schema.type === 'boolean') return true;
  if (schema.type === 'null') return null;
  if (schema.additionalProperties) return { KEY: exampleOf(schema.additionalProperties, schemas) };
  return exampleObject(schema, schemas);
}

/** It has the required fields, or else the first one. */
function exampleObject({ properties = {}, required = [] }: Schema, schemas: Schemas): object {
  const all = Object.entries(properties);
  const shown = required.length ? all.filter(([key]) => required.includes(key)) : all.slice(0, 1);
  return Object.fromEntries(shown.map(([key, field]) => [key, exampleOf(field, schemas, key)]));
}
