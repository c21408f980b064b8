// The rules that need only a file's text: the width of lines, and nested ?: in C.
import { readFileSync } from 'node:fs';

const COLUMNS_MAX = 100;

export function checkColumns(paths) {
  const findings = [];
  for (const path of paths) {
    for (const [i, line] of readFileSync(path, 'utf8').split('\n').entries()) {
      const columns = [...line].length;
      if (columns > COLUMNS_MAX) {
        findings.push(`${path}:${i + 1}: ${columns} columns (limit ${COLUMNS_MAX})`);
      }
    }
  }
  return findings;
}

const C_TOKEN = new RegExp(
  [
    /\/\*[^]*?\*\/|\/\/.*/, // comments
    /"(?:\\[^]|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'/, // literals
    /\\\n|\n|\w+|<<=|>>=|[=!<>]=|\S/,
  ]
    .map((pattern) => pattern.source)
    .join('|'),
  'g',
);
const EXPRESSION_ENDS = new Set([',', ';', '=', '<<=', '>>=']);
const STATEMENT_HEADS = new Set(['if', 'while', 'for', 'switch']);

// One level of brackets, and the expression that is being read at that level.
class Level {
  isInBranch = false; // the expression has a ? at this level
  hasOperand = false; // the expression has a ?: in brackets that are closed
  hasAny = false; // any expression of this level has a ?:

  constructor(isOperand) {
    this.isOperand = isOperand; // false for blocks and for the brackets of `if`
  }

  endExpression() {
    this.isInBranch = false;
    this.hasOperand = false;
  }
}

/**
 * The offsets of each ? that has another ?: around it or in its condition. Tokens are used instead
 * of a syntax tree, so that a ?: inside a macro such as MIN does not count where the macro is used.
 */
export function nestedConditionals(text) {
  const offsets = [];
  const levels = [new Level(false)];
  let previous = '\n';
  let isDirective = false;
  for (const { 0: token, index } of text.matchAll(C_TOKEN)) {
    const level = levels.at(-1);
    if (token === '?') {
      if (level.hasOperand || levels.some((outer) => outer.isInBranch)) offsets.push(index);
      level.isInBranch = true;
      level.hasAny = true;
    } else if (['(', '[', '{'].includes(token)) {
      levels.push(new Level(token !== '{' && !STATEMENT_HEADS.has(previous)));
    } else if ([')', ']', '}'].includes(token) && levels.length > 1) {
      levels.pop();
      if (level.isOperand && level.hasAny) {
        levels.at(-1).hasOperand = true;
        levels.at(-1).hasAny = true;
      }
    } else if (EXPRESSION_ENDS.has(token)) {
      level.endExpression();
    } else if (token === '#') {
      isDirective = true;
    } else if (token === '\n' && isDirective) {
      isDirective = false;
      level.endExpression();
    }
    previous = token;
  }
  return offsets;
}

export function checkConditionals(paths) {
  return paths.flatMap((path) => {
    const text = readFileSync(path, 'utf8');
    return nestedConditionals(text).map((offset) => {
      const line = text.slice(0, offset).split('\n').length;
      return `${path}:${line}: nested ?: (use if statements)`;
    });
  });
}
