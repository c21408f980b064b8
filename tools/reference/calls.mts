// The table of calls between nodes.
import * as md from './markdown.mts';
import { meaningsOf, read, sorted, type Output } from './project.mts';

const WORDS: Record<string, string> = {
  CALL_NODE: 'a node',
  CALL_ALL_NODES: 'all nodes',
  CALL_HOME: 'a home',
  CALL_EACH_PARTITION: 'each partition',
  CALL_READ: 'read',
  CALL_IDEMPOTENT: 'idempotent',
  CALL_ONCE: 'at most once',
};

export function calls(): Output[] {
  const table = read('nodes/runtime/calls/table.c');
  const found = sorted(
    [...table.matchAll(/\{CALL\((\w+)\),\s*(\w+),\s*(\w+)/g)],
    ([, name]) => name,
  );
  const meanings = meaningsOf(
    'tools/reference/calls.txt',
    found.map(([, name]) => name),
  );
  const rows = found.map(([, name, target, effect]) => [
    md.code(name),
    WORDS[target] ?? md.code(target),
    WORDS[effect] ?? md.code(effect),
    meanings.get(name) ?? '',
  ]);
  return [
    md.section('docs/internals/calls.md', md.table(['call', 'target', 'effect', 'purpose'], rows)),
  ];
}
