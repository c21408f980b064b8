// Each field and parameter of /api/openapi.json and /api/asyncapi.json has a description.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { weir } from '../lib/cluster.mjs';

const GLOSSARIES = {
  '--help-openapi': 'a file in nodes/api/openapi/fields/',
  '--help-asyncapi': 'nodes/chat/schema/fields.txt',
};

/** The fields and parameters anywhere in `json`, as { place, name, description }. */
function fieldsIn(json, place = '') {
  if (typeof json !== 'object' || json === null) return [];
  const fields = json.type === 'object' ? Object.entries(json.properties ?? {}) : [];
  if (typeof json.in === 'string' && json.schema) fields.push([json.name, json]);
  return [
    ...fields.map(([name, { description }]) => ({ place, name, description })),
    ...Object.entries(json).flatMap(([key, part]) => fieldsIn(part, `${place}/${key}`)),
  ];
}

/** It is a sentence, and has words besides those of the name. */
function isExplained({ name, description = '' }) {
  const idle = ['the', 'a', 'an', 'its', 'of', ...name.toLowerCase().split(/[_-]/)];
  const words = description.toLowerCase().match(/\w+/g) ?? [];
  return description.endsWith('.') && words.some((word) => !idle.includes(word));
}

for (const [flag, glossary] of Object.entries(GLOSSARIES)) {
  const options = { encoding: 'utf8', maxBuffer: 1 << 24 };
  const { stdout, stderr } = spawnSync(weir, ['node', flag], options);

  test(`${flag}: the glossary has exactly the fields that exist`, () => {
    assert.equal(stderr, '', `Change ${glossary}:\n${stderr}`);
  });

  test(`${flag}: each field is explained in a sentence`, (t) => {
    const fields = fieldsIn(JSON.parse(stdout));
    assert.ok(fields.length > 100);
    const unexplained = fields.filter((field) => !isExplained(field));
    const list = unexplained.map(({ place, name }) => `${name} of ${place}`).join('\n');
    assert.equal(list, '', `Say in ${glossary} what these mean:\n${list}`);
    t.diagnostic(`${fields.length} fields`);
  });
}
