// The fields of each route in /api/openapi.json, and values at and beyond their limits.
import { readRoutes } from '../limits/table.mjs';

const OTHER_TYPES = {
  string: [true, ['a']],
  integer: ['1', 0.5],
  boolean: [1, {}],
  array: ['a', [1]],
  object: ['a'],
};
const MEASURES = [
  ['range', 'minimum', 'maximum', (n) => n],
  ['characters', 'minLength', 'maxLength', (n) => 'é'.repeat(n)],
  ['bytes', 'x-minBytes', 'x-maxBytes', (n) => 'a'.repeat(n)],
  ['items', 'minItems', 'maxItems', (n) => Array(n).fill('a')],
];

/** Routes as readRoutes has them, with `fields`: a list of { name, schema, required }. */
export function routesWithFields({ paths }) {
  return readRoutes({}).flatMap((route) => {
    const path = route.path.replace(/[A-Z]+/g, (word) => `{${word.toLowerCase()}}`);
    const { parameters = [], requestBody } = paths[path]?.[route.method.toLowerCase()] ?? {};
    const { properties = {}, required } = requestBody?.content['application/json']?.schema ?? {};
    const fields = parameters.filter((parameter) => parameter.in === 'query');
    for (const [name, schema] of Object.entries(properties)) {
      fields.push({ name, schema, required: required.includes(name) });
    }
    return fields.length > 0 ? [{ ...route, fields }] : [];
  });
}

/** Pairs of a value that is `distance` beyond a limit, and the members of its error. */
export function beyondLimits(schema, distance) {
  const cases = schema.enum ? [['nonsense', { rule: 'choice', choices: schema.enum }]] : [];
  for (const [rule, least, most, make] of MEASURES) {
    const [min, max] = [schema[least], schema[most]];
    if (min !== undefined) cases.push([make(min - distance), { rule, min }]);
    if (max !== undefined) cases.push([make(max + distance), { rule, max }]);
  }
  const ofItems = schema.items ? beyondLimits(schema.items, distance) : [];
  return [...cases, ...ofItems.map(([item, error]) => [[item], error])];
}

/** Such pairs for all rules of a field. `undefined` stands for its absence. */
export function invalidValues({ schema, required }, place) {
  const wrongType = { rule: 'type', type: schema.type };
  const cases = beyondLimits(schema, 1);
  if (required) cases.push([undefined, { rule: 'required' }]);
  if (place === 'body') return [...cases, ...OTHER_TYPES[schema.type].map((v) => [v, wrongType])];
  if (schema.type === 'integer') cases.push(['a', wrongType]);
  return cases.map(([value, error]) => [value, value < 0 ? wrongType : error]);
}
