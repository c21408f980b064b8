// Turns the messages of a language into JavaScript, so that the page needs no parser.
import { SOURCE_LANGUAGE, TEXTS, compare, parametersOf, readMessages, treeOf } from './catalog.mjs';

const quoted = JSON.stringify;

function variableOf(name, scope) {
  return `p${scope.parameters.indexOf(name)}`;
}

function casesCode({ cases }, scope) {
  if (!cases.some(({ key }) => key === 'other')) {
    throw new Error(`${scope.where}: the case "other" is missing`);
  }
  return `{${cases.map(({ key, tokens }) => `${quoted(key)}:${tokensCode(tokens, scope)}`)}}`;
}

function tokenCode(token, scope) {
  if (token.type === 'content') return quoted(token.value);
  if (token.type === 'octothorpe') return `number(${scope.counted})`;
  const value = variableOf(token.arg, scope);
  if (token.type === 'argument') return value;
  if (token.type === 'select') return `select(${value},${casesCode(token, scope)})`;
  if (token.type === 'plural') {
    const counted = token.pluralOffset ? `${value}-${token.pluralOffset}` : value;
    return `plural(${value},${counted},${casesCode(token, { ...scope, counted })})`;
  }
  if (token.key === 'number' && !token.param) return `number(${value})`;
  throw new Error(`${scope.where}: only {x}, {x, number}, plural and select are supported`);
}

function tokensCode(tokens, scope) {
  const parts = tokens.map((token) => tokenCode(token, scope));
  // Two numbers must not be added up.
  return (tokens[0]?.type === 'content' ? parts : ['""', ...parts]).join('+');
}

function messageCode(source, { where, tokens }) {
  const scope = { where, parameters: parametersOf(source) };
  const body = tokensCode(tokens, scope);
  if (scope.parameters.length === 0) return body;
  return `(${scope.parameters.map((name) => variableOf(name, scope))})=>${body}`;
}

function treeCode(tree) {
  if (!(tree instanceof Map)) return tree;
  return `{${[...tree].map(([name, branch]) => `${quoted(name)}:${treeCode(branch)}`)}}`;
}

/** A module whose default export makes the texts from the `Grammar` of src/text/grammar.ts. */
export function compileLanguage(language, folder = TEXTS, options = {}) {
  const { includes = () => true, renamed, read = readMessages } = options;
  const sources = read(SOURCE_LANGUAGE, folder);
  const translated = read(language, folder);
  const { faults } = compare(sources, translated);
  if (faults.length > 0) throw new Error(faults.join('\n'));
  const tree = treeOf([...sources.keys()].filter(includes), (key) => {
    return messageCode(sources.get(key), translated.get(key) ?? sources.get(key));
  });
  const named = new Map([...tree].map(([name, branch]) => [renamed?.get(name) ?? name, branch]));
  return `export default ({number,plural,select})=>(${treeCode(named)});`;
}
