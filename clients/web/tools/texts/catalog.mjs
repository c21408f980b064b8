// Reads the ARB files of texts/LANGUAGE/ (docs/internals/translating.md).
import { parse } from '@messageformat/parser';
import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

export const TEXTS = fileURLToPath(new URL('../../texts', import.meta.url));
export const SOURCE_LANGUAGE = 'en';

function readJson(path) {
  try {
    return JSON.parse(readFileSync(path, 'utf8'));
  } catch (error) {
    throw new Error(`${path}: ${error.message}`, { cause: error });
  }
}

/** The name of each language in that language, by its code. */
export function languageNames(folder = TEXTS) {
  return readJson(join(folder, 'languages.json'));
}

/** Each argument that the tokens name, in the order of appearance: true if it is a number. */
function argumentsOf(tokens, found = new Map()) {
  for (const { type, arg, cases = [] } of tokens) {
    const isNumber = type === 'plural' || type === 'function';
    if (arg !== undefined) found.set(arg, isNumber || found.get(arg) === true);
    for (const choice of cases) argumentsOf(choice.tokens, found);
  }
  return found;
}

function messageOf(where, text, about) {
  try {
    const tokens = parse(text);
    return { where, tokens, used: argumentsOf(tokens), declared: about?.placeholders ?? {} };
  } catch (error) {
    throw new Error(`${where}: ${error.message}`, { cause: error });
  }
}

/** The messages of all topics of a language, by key. An empty text counts as missing. */
export function readMessages(language, folder = TEXTS) {
  const messages = new Map();
  const dir = join(folder, language);
  const names = existsSync(dir) ? readdirSync(dir).filter((name) => name.endsWith('.arb')) : [];
  for (const name of names.sort()) {
    const arb = readJson(join(dir, name));
    for (const [key, text] of Object.entries(arb)) {
      if (key.startsWith('@') || text === '') continue;
      const where = `texts/${language}/${name}: ${key}`;
      if (messages.has(key)) throw new Error(`${where}: also in ${messages.get(key).where}`);
      messages.set(key, messageOf(where, text, arb[`@${key}`]));
    }
  }
  return messages;
}

/** The parameters of an English message: those that it declares, then the others that it uses. */
export function parametersOf(source) {
  return [...new Set([...Object.keys(source.declared), ...source.used.keys()])];
}

/** Maps of maps, as the dots in the keys say. The leaves are `leafOf(key)`. */
export function treeOf(keys, leafOf) {
  const root = new Map();
  for (const key of keys) {
    const path = key.split('.');
    const last = path.pop();
    let group = root;
    for (const name of path) {
      if (!group.has(name)) group.set(name, new Map());
      group = group.get(name);
      if (!(group instanceof Map)) throw new Error(`${key}: ${name} is a text, not a group`);
    }
    if (group.has(last)) throw new Error(`${key} is a group, not a text`);
    group.set(last, leafOf(key));
  }
  return root;
}

function placeholderFaults(source, { where, used }) {
  const known = parametersOf(source);
  const needed = [...source.used.keys()].filter((name) => !source.declared[name]?.['x-optional']);
  const unknown = [...used.keys()].filter((name) => !known.includes(name));
  const lacking = needed.filter((name) => !used.has(name));
  return [
    ...unknown.map((name) => `${where}: {${name}} is unknown`),
    ...lacking.map((name) => `${where}: {${name}} is missing`),
  ];
}

/** What is wrong in a translation, and the keys that it lacks. */
export function compare(sources, translated) {
  const faults = [...translated].flatMap(([key, message]) => {
    if (!sources.has(key)) return [`${message.where}: English has no such key`];
    return placeholderFaults(sources.get(key), message);
  });
  return { faults, missing: [...sources.keys()].filter((key) => !translated.has(key)) };
}
