// JSON schemas as words and tables.
import * as md from './markdown.mts';
import { nameOf, schemas, type Schema } from './openapi.mts';

/** Limits from here on only come from the size of a C integer. */
const NO_LIMIT = 2 ** 31 - 1;

const number = (n: number) => n.toLocaleString('en-US');

function range(unit: string, min = 0, max = Infinity): string {
  if (max >= NO_LIMIT) return min > 0 ? `at least ${number(min)}${unit}` : '';
  if (min === 0 && unit !== '') return `up to ${number(max)}${unit}`;
  return min === max ? `${number(max)}${unit}` : `${number(min)} to ${number(max)}${unit}`;
}

export function limitsOf(schema: Schema): string {
  const ofItems = schema.items ? limitsOf(schema.items) : '';
  return [
    range('', schema.minimum, schema.maximum),
    range(' characters', schema.minLength, schema.maxLength),
    range(' bytes', schema['x-minBytes'], schema['x-maxBytes']),
    range(' items', schema.minItems, schema.maxItems),
    ofItems && `each ${ofItems}`,
  ]
    .filter(Boolean)
    .join(', ');
}

export function typeOf(schema: Schema): string {
  if (schema.$ref) return md.linkTo(nameOf(schema.$ref));
  if (schema.enum) return schema.enum.map((choice) => md.code(choice || '""')).join(', ');
  if (schema.anyOf) return [...new Set(schema.anyOf.map(typeOf))].join(' or ');
  if (schema.items) return `array of ${typeOf(schema.items)}`;
  if (schema.additionalProperties) return `map of ${typeOf(schema.additionalProperties)}`;
  return schema.type ?? 'object';
}

/** The fields of an object, and those of its unnamed objects with paths such as `items[].id`. */
export function fieldsOf(
  schema: Schema,
  path = '',
): { name: string; schema: Schema; isRequired: boolean }[] {
  if (schema.anyOf) return schema.anyOf.flatMap((choice) => fieldsOf(choice, path));
  if (schema.items) return fieldsOf(schema.items, `${path}[]`);
  if (schema.additionalProperties) return fieldsOf(schema.additionalProperties, `${path}.*`);
  return Object.entries(schema.properties ?? {}).flatMap(([key, field]) => {
    const name = path === '' ? key : `${path}.${key}`;
    const isRequired = schema.required?.includes(key) ?? false;
    return [{ name, schema: field, isRequired }, ...fieldsOf(field, name)];
  });
}

export const meaningOf = ({ description = '' }: { description?: string }) =>
  md.escaped(description);

/** The overview describes it once, for all changes. */
const isOwn = ({ name }: { name: string }) => name !== 'ignored_fields';

export function responseTable(schema: Schema): string {
  const rows = fieldsOf(schema)
    .filter(isOwn)
    .map(({ name, schema, isRequired }) => [
      md.code(isRequired ? name : `${name}?`),
      typeOf(schema),
      meaningOf(schema),
    ]);
  return md.table(['field', 'type', 'meaning'], rows);
}

/** Adds the named types that a schema uses, directly or through others. */
export function collectTypes(schema: Schema, names: Set<string>): void {
  if (schema.$ref && !names.has(nameOf(schema.$ref))) {
    names.add(nameOf(schema.$ref));
    collectTypes(schemas[nameOf(schema.$ref)], names);
  }
  const { anyOf = [], items, additionalProperties, properties = {} } = schema;
  for (const part of [...anyOf, items, additionalProperties, ...Object.values(properties)]) {
    if (part) collectTypes(part, names);
  }
}

export function describeType(name: string, schema = schemas[name]): string {
  return md.blocks(
    md.heading(3, name),
    schema.description ? md.paragraph(md.escaped(schema.description)) : '',
    schema.properties ? '' : md.paragraph(`Type: ${typeOf(schema)}.`),
    responseTable(schema),
  );
}
