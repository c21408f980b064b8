// The client library's types of requests and responses.
import { section } from './markdown.mts';
import { nameOf, operations, schemaIn, type Operation, type Schema } from './openapi.mts';
import type { Output } from './project.mts';

function typeOf(schema: Schema): string {
  const { $ref, type = 'object', enum: choices, items, properties = {}, required = [] } = schema;
  if ($ref) return `A.${nameOf($ref)}`;
  if (choices) return choices.map((choice) => `'${choice}'`).join(' | ');
  if (items) return `Array<${typeOf(items)}>`;
  const fields = Object.entries(properties).map(
    ([name, field]) => `${name}${required.includes(name) ? '' : '?'}: ${typeOf(field)}`,
  );
  return fields.length > 0 ? `{ ${fields.join('; ')} }` : type.replace('integer', 'number');
}

function rowOf({ name, requestBody, responses }: Operation): string {
  const body = schemaIn(requestBody) ?? { type: requestBody ? 'Blob' : 'Empty' };
  const response =
    Object.values(responses)
      .map(schemaIn)
      .find((schema) => schema?.$ref) ?? {};
  const row = `'${name.replace(/\{\w+\}/g, '*')}': [${typeOf(body)}, ${typeOf(response)}];`;
  return `  ${row.match(/\S.{0,94}[;,|](?= |$)/g)!.join('\n    ')}\n`;
}

function readRowOf({ name, responses }: Operation): string {
  const schema = schemaIn(responses['200']);
  const path = name.slice('GET '.length).replace(/\{\w+\}/g, '*');
  return schema?.$ref ? `  '${path}': ${typeOf(schema)};\n` : '';
}

function table(file: string, name: string, rows: string[]): Output {
  const text = `// prettier-ignore\nexport interface ${name} {\n${rows.sort().join('')}}\n`;
  return section(`clients/js/src/api/${file}`, text);
}

export function webTypes(): Output[] {
  const changes = operations.filter(({ name }) => /^(POST|PUT|PATCH|DELETE) .api/.test(name));
  const reads = operations.filter(({ name }) => name.startsWith('GET /api/'));
  return [
    table('routes.d.ts', 'Routes', changes.map(rowOf)),
    table('reads.d.ts', 'Reads', reads.map(readRowOf)),
  ];
}
