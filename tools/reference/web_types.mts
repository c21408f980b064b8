// The web app's types of the requests that change something.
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

export function webTypes(): Output[] {
  const rows = operations.filter(({ name }) => /^(POST|PUT|DELETE) .api/.test(name)).map(rowOf);
  const text = `// prettier-ignore\nexport interface Routes {\n${rows.sort().join('')}}\n`;
  return [section('clients/js/src/api/routes.d.ts', text)];
}
