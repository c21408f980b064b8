// A read-process-write program (counter.py), its input, and the check of its output.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { healthyPartitions } from '../kafka/created_topics.mjs';
import { Child } from '../lib/child.mjs';
import { sleep, top, until } from '../lib/cluster.mjs';
import { bootstrap, kcat, PYTHON } from '../lib/kafka.mjs';
import { Client, createTopic, valuesOf } from './client.mjs';

const PARTITIONS = 4;
const LIMIT_MS = 150_000;
const SHORT_SESSION = { 'session.timeout.ms': 3000, 'heartbeat.interval.ms': 300 };

/** After a restore, make a new one with the new cluster and the same name, without createTopics. */
export class Counter {
  instances = [];
  #commits = 0;
  #hold = null;
  #runs = [];
  #isRunning = false;

  /** `settings` are those of its consumer. */
  constructor(cluster, name, { python = PYTHON, settings = SHORT_SESSION } = {}) {
    Object.assign(this, { cluster, name, python, settings });
  }

  async createTopics() {
    for (const end of ['in', 'out', 'counts']) {
      await createTopic(this.cluster, `${this.name}.${end}`, PARTITIONS);
    }
  }

  /** Adds n records that differ from all others. */
  feed(n) {
    const prefix = process.hrtime.bigint();
    const lines = Array.from({ length: n }, (_, i) => `${i}:${prefix}-${i}\n`);
    const args = ['-P', '-E', '-t', `${this.name}.in`, '-K:', '-X', 'enable.idempotence=true'];
    return kcat(this.cluster, args, lines.join(''));
  }

  /** An instance that ends is started again. */
  start(instances = 2) {
    this.#isRunning = true;
    this.#runs = Array.from({ length: instances }, (_, i) => this.#keepRunning(i));
  }

  async #keepRunning(i) {
    const script = join(top, 'tests/e2e/transactions/counter.py');
    const args = [
      script,
      bootstrap(this.cluster),
      this.name,
      `${i}`,
      JSON.stringify(this.settings),
    ];
    while (this.#isRunning) {
      const child = new Child(this.python, args, { stdio: 'pipe' });
      this.instances[i] = child;
      child.stdin.on('error', () => {});
      child.process.stdout.on('data', () => this.#beforeCommit(child));
      const { signal } = await child.ended;
      if (signal !== 'SIGKILL') console.log(`instance ${i}: ${child.err.slice(-300)}`);
      await sleep(100);
    }
  }

  async stop() {
    this.#isRunning = false;
    for (const child of this.instances) child.kill();
    await Promise.all(this.#runs);
  }

  #beforeCommit(child) {
    const transaction = { commit: () => child.stdin.write('\n'), kill: () => child.kill() };
    if (++this.#commits === this.#hold?.at) this.#hold.transaction = transaction;
    else transaction.commit();
  }

  /** Feeds 300 records, and stops an instance that has sent its records and offsets. Call `commit`
   * or `kill` of the result. */
  async holdTransaction() {
    this.#hold = { at: this.#commits + 5 };
    await this.feed(300);
    return until('an open transaction', () => this.#hold.transaction, LIMIT_MS, 5);
  }

  /** Waits until all input is processed, and stops the program. Returns the number of records. */
  async assertCountedOnce() {
    const { cluster, name } = this;
    const input = await valuesOf(cluster, `${name}.in`);
    const isDone = async () => {
      const { lag, partitions } = JSON.parse(await cluster.cli('log', 'groups', name, '--json'));
      return lag === 0 && partitions.filter((p) => p.committed > 0).length === PARTITIONS;
    };
    await until('the end of the input', isDone, LIMIT_MS, 500);
    const client = new Client(cluster);
    assert.deepEqual(await client.settled(`${name}.out`, PARTITIONS), input);
    const counts = await client.settled(`${name}.counts`, PARTITIONS);
    assert.equal(
      counts.reduce((sum, count) => sum + Number(count), 0),
      input.length,
    );
    await this.stop();
    return input.length;
  }
}

/** Kills instances before and during commits, each node during one, and then everything. */
export async function countThroughKills(t, counter, victims = counter.cluster.nodes) {
  const { cluster } = counter;
  await counter.createTopics();
  counter.start();
  t.after(() => counter.stop());
  for (const [i, node] of victims.entries()) {
    (await counter.holdTransaction()).kill();
    (await counter.holdTransaction()).commit();
    await node.kill();
    const held = await counter.holdTransaction();
    held.commit();
    await sleep(i);
    held.kill();
    node.start();
    await healthyPartitions(cluster);
  }
  await counter.holdTransaction();
  for (const child of counter.instances) child.kill();
  await Promise.all(cluster.nodes.map((node) => node.kill()));
  for (const node of cluster.nodes) node.start();
  await healthyPartitions(cluster);
  const counted = await counter.assertCountedOnce();
  assert.equal(counted, 300 * (3 * victims.length + 1));
  const written = await valuesOf(cluster, `${counter.name}.out`, 'read_uncommitted');
  assert.ok(written.length > counted, 'no kill has aborted a transaction');
  t.diagnostic(`${counted} records counted, ${written.length - counted} aborted`);
  await until('equal replicas', () => cluster.cli('log', 'verify'));
}
