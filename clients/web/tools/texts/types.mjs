// Writes the type of `t` from the English texts. It runs before tsc.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { SOURCE_LANGUAGE, parametersOf, readMessages, treeOf } from './catalog.mjs';

const TARGET = new URL('../../src/text/generated.d.ts', import.meta.url);

function messageType(source) {
  const parameters = parametersOf(source).map((name) => {
    return `_${name}: ${source.used.get(name) ? 'number' : 'string | number'}`;
  });
  return parameters.length === 0 ? 'string' : `((${parameters.join(', ')}) => string)`;
}

function membersOf(group) {
  return [...group].map(([name, branch]) => `${JSON.stringify(name)}: ${typeOf(branch)};`);
}

/** Any string may index a group: its keys are often codes that a node sends. */
function typeOf(tree) {
  if (!(tree instanceof Map)) return tree;
  const any = [...new Set([...tree.values()].map(typeOf))].join(' | ');
  return `{ ${membersOf(tree).join(' ')} [key: string]: ${any} }`;
}

const sources = readMessages(SOURCE_LANGUAGE);
const members = membersOf(treeOf(sources.keys(), (key) => messageType(sources.get(key))));
const text = `// Made by tools/texts/types.mjs.\nexport interface Texts { ${members.join(' ')} }\n`;
// A newer file would make ./dev build the page again.
if (!existsSync(TARGET) || readFileSync(TARGET, 'utf8') !== text) writeFileSync(TARGET, text);
