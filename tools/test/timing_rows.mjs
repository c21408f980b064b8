import { readFileSync } from 'node:fs';

const TABLE = new URL('../../base/timing/table.c', import.meta.url);
const ROW = /ROW\((\w+), (\w+), (\d+), (\d+), (\d+),((?:\s*"[^"]*")+)\)/g;

/** The rows of the table of timeouts and periods. */
export function timingRows() {
  const rows = [...readFileSync(TABLE, 'utf8').matchAll(ROW)];
  return rows.map(([, name, kind, defaultMs, minMs, maxMs, literals]) => ({
    name,
    kind: kind.toLowerCase(),
    defaultMs: Number(defaultMs),
    minMs: Number(minMs),
    maxMs: Number(maxMs),
    reason: literals.replace(/\s*"([^"]*)"/g, '$1'),
  }));
}
