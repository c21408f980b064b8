// One program on its own copy of the release's data, and everything that it has answered.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { until } from '../../lib/cluster.mjs';
import { format4Program, ReleasedInterface, releasedProgram } from '../../lib/released.mjs';
import { ReleasedData } from '../../lib/released_data.mjs';

declare const COMPARED_FORMAT: 4 | 5; // from load.mjs

/** Of the compared release. */
export const FORMAT = COMPARED_FORMAT;
/** It has the most kinds of objects. A later release upgrades it before the comparison begins. */
const DATA_FORMAT = 4;
export const RELEASE: string = FORMAT === 4 ? format4Program() : releasedProgram();
export const LIMIT_MS = 120_000;
export const released = new ReleasedInterface(FORMAT);

export type Value = null | boolean | number | string | Value[] | { [name: string]: Value };

export interface Node {
  config: string;
  inner: string;
  ws: string;
  program: string;
  ports: { kafka: number };
  kill(): Promise<void>;
}

interface Cluster {
  nodes: Node[];
  secret: string;
  admin(method: string, path: string, body?: object): Promise<unknown>;
  create(path: string, body: object): Promise<unknown>;
  stop(): Promise<void>;
}

export function parseIfJson(output: string): Value {
  try {
    return JSON.parse(output) as Value;
  } catch {
    return output;
  }
}

export class Run {
  readonly data = new ReleasedData(DATA_FORMAT);
  /** By "PHASE: REQUEST". */
  readonly results = new Map<string, Value>();
  /** The routes, commands and chat requests that have succeeded at least once. */
  readonly succeeded = new Set<string>();
  /** Why commands have failed. */
  readonly log: string[] = [];
  /** By a route's path: the id in its last response. */
  readonly lastIds = new Map<string, string>();
  phase = '';
  cluster!: Cluster;

  constructor(readonly program: string) {}

  get node(): Node {
    return this.cluster.nodes[0];
  }

  /** Replaces the cluster by the one in this folder of the data. */
  async start(folder: string, nodes: number, program = this.program) {
    await this.cluster?.stop();
    const prepare = (node?: Node) => Object.assign(node ?? {}, { program });
    this.cluster = (await this.data.start(folder, nodes, prepare)) as unknown as Cluster;
  }

  /** Starts the release on this folder, and finalizes its upgrade. */
  async finalizeRelease(folder: string, nodes: number) {
    await this.start(folder, nodes, RELEASE);
    const args = ['cluster', 'finalize', '--config', this.node.config];
    await until(
      'the finalization',
      async () => (await this.execute(args, '', RELEASE)).status === 0,
    );
  }

  record(request: string, result: unknown) {
    let key = `${this.phase}: ${request}`;
    while (this.results.has(key)) key += ' again';
    const json = JSON.stringify(result, (_, value: unknown) =>
      typeof value === 'bigint' ? Number(value) : value,
    );
    const portable = json.replaceAll(this.data.folder, 'DATA').replace(/weir-e2e-\w+/g, 'NODES');
    this.results.set(key, JSON.parse(portable) as Value);
  }

  async execute(args: string[], input = '', program = this.program) {
    const env = { ...process.env, ...this.data.clock, TZ: 'UTC' };
    const child = spawn(program, args, { env, cwd: this.data.folder, timeout: LIMIT_MS });
    child.stdin.on('error', () => undefined).end(input); // most commands don't read it
    const [out, err] = await Promise.all([
      text(child.stdout),
      text(child.stderr),
      once(child, 'close'),
    ]);
    return { status: child.exitCode, out, err };
  }

  async close() {
    await this.cluster?.stop();
    this.data.remove();
  }
}
