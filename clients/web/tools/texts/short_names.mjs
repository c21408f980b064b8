// A text's name is in the code and in each language. The build replaces it with a short one.
import { SOURCE_LANGUAGE, readMessages } from './catalog.mjs';

const LETTERS = 'abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ';
const RUNS_LATER = /Function|PropertyDefinition/;

function lettersOf(number) {
  const rest = Math.floor(number / LETTERS.length);
  return (rest > 0 ? lettersOf(rest - 1) : '') + LETTERS[number % LETTERS.length];
}

/** For each text or group. The texts in a group keep their names, which can come from a node. */
export function shortNames() {
  const names = new Set([...readMessages(SOURCE_LANGUAGE).keys()].map((key) => key.split('.')[0]));
  return new Map([...names].map((name, i) => [name, lettersOf(i)]));
}

function importsTexts(node) {
  return node.type === 'ImportDeclaration' && node.specifiers.some((s) => s.imported?.name === 't');
}

/** Each `t.NAME` below a node of the syntax tree. */
function* usesIn(node, runsLater = false) {
  if (node.type === 'MemberExpression' && node.object.name === 't') {
    if (node.computed) throw new Error('write t.NAME, because the build searches for that');
    if (!runsLater) throw new Error(`read t.${node.property.name} inside a function`);
    yield node.property;
    return;
  }
  for (const child of Object.values(node).flat()) {
    if (child?.type) yield* usesIn(child, runsLater || RUNS_LATER.test(node.type));
  }
}

/** `program` is the syntax tree of `code`, in which esbuild has renamed all other variables `t`. */
export function withShortNames(code, program, names) {
  if (!program.body.some(importsTexts)) return code;
  const lastFirst = [...usesIn(program)].sort((a, b) => b.start - a.start);
  return lastFirst.reduce((text, { name, start, end }) => {
    if (!names.has(name)) throw new Error(`English has no text ${name}`);
    return text.slice(0, start) + names.get(name) + text.slice(end);
  }, code);
}
