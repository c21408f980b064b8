// Writes the types of the API's answers, from the schemas of /api/openapi.json in their source
// notation (nodes/api/openapi/shape.h). It runs before tsc, and needs no built program.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';

const SOURCE = new URL('../../../nodes/api/openapi/answers.shapes', import.meta.url);
const TARGET = new URL('../src/api/generated.d.ts', import.meta.url);
const MEMBER_WITHOUT_SHAPE = /(?<=[{,]\s*)(\w+)\??(?=[,}])/g;

const types = readFileSync(SOURCE, 'utf8')
  .replace(/^(#|\/\/).*\n/gm, '')
  .replace(
    MEMBER_WITHOUT_SHAPE,
    (all, name) => `${all}: ${name.endsWith('_ms') ? 'int' : 'string'}`,
  )
  .replace(/\bint\b/g, 'number')
  .replace(/\bbool\b/g, 'boolean')
  .replaceAll('Dict<', 'Record<string, ')
  .replace(/^\w+ =/gm, 'export type $&');
const text = `// Made by tools/api_types.mjs.\n${types}`;
// A newer file would make ./dev build the page again.
if (!existsSync(TARGET) || readFileSync(TARGET, 'utf8') !== text) writeFileSync(TARGET, text);
