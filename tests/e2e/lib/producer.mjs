// `weir log produce` as a load that runs until stopped, and a check of its records.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { promisify } from 'node:util';
import { Child } from './child.mjs';
import { weir } from './cluster.mjs';

const run = promisify(execFile);
const lines = (text) => text.split('\n').filter(Boolean);
let first = 0; // no two producers of a test write the same value

export class Producer extends Child {
  /** Generates records for `topic` until it is stopped. `acks`: the file for acknowledged records.
   * One of the options may be { program }: one of another version. */
  constructor(config, topic, acks, ...options) {
    first += 1e9;
    const other = options.find((o) => o.program);
    super(other?.program ?? weir, [
      'log',
      'produce',
      topic,
      '--seconds',
      '3600',
      '--json',
      '--report',
      '--ack-log',
      acks,
      '--first',
      String(first),
      '--config',
      config,
      ...options.filter((o) => o !== other),
    ]);
    this.acks = acks;
  }

  /** Records acknowledged so far, as of its last report (one a second). */
  acked() {
    return Number([...this.err.matchAll(/ acked=(\d+)/g)].at(-1)?.[1] ?? 0);
  }

  /** Its output, and the acknowledged records as lines `partition offset crc`. */
  async stop() {
    this.kill('SIGINT');
    const end = await this.ended;
    assert.ok(this.out, `it ended without output: ${JSON.stringify(end)}\n${this.err}`);
    return {
      ...JSON.parse(this.out),
      err: this.err,
      lines: lines(readFileSync(this.acks, 'utf8')),
    };
  }
}

async function read(config, topic, format) {
  const { stdout } = await run(
    weir,
    ['log', 'consume', topic, '--format', format, '--config', config],
    { maxBuffer: 1 << 29, timeout: 120_000 },
  );
  return lines(stdout);
}

/** Returns the acknowledged records that are missing, and the number of all records. */
async function count(config, topic, acked) {
  const there = new Set(await read(config, topic, 'crc'));
  return { stored: there.size, lost: acked.filter((line) => !there.has(line)) };
}

/** Like count, and also returns duplicates: every generated value starts with a unique number. */
export async function audit(config, topic, acked) {
  const numbers = new Set();
  const doubled = [];
  for (const value of await read(config, topic, 'value')) {
    const number = value.slice(0, 16);
    if (numbers.has(number)) doubled.push(number);
    numbers.add(number);
  }
  return { ...(await count(config, topic, acked)), doubled };
}
