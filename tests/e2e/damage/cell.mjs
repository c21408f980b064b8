// One cell of the matrix: copies of the site's folders, one fault on the first node, and a verdict.
// As a program, it runs the cells that its parent sends. It needs a loopback of its own, because
// the data contains the nodes' ports.
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { sleep } from '../lib/cluster.mjs';
import { allNodes } from '../lib/homes.mjs';
import { Failure, inquiryOf } from './facts.mjs';
import { FAULTS, pathsIn } from './faults.mjs';
import { KINDS } from './kinds.mjs';
import { copyOfSite, readSite, stopsOf } from './site.mjs';

const LIMIT_MS = Number(process.env.WEIR_DAMAGE_LIMIT_MS ?? 90_000); // it ends a wait without end
const PAUSE_MS = 250;
const ROUNDS_AFTER_LOSS = 2;
const AGAIN = 'again';

/** These facts must be right also before a node is ready. Its other answers may still lag. */
const NEVER_BEHIND = /^(ledger|orders|customers|group)|shard$/;

/** Numbers in [0, 1) that follow from a text. */
export function randomOf(text) {
  let count = 0;
  return () => createHash('sha256').update(`${text} ${count++}`).digest().readUInt32BE() / 2 ** 32;
}

/** The seed chooses how the nodes have stopped, and which file of the kind gets the fault. */
function chooseTarget({ folder, seed, kind: name, fault, nodeCount }) {
  const kind = KINDS.find((row) => row.name === name);
  const random = randomOf(`${seed} ${name} ${fault} ${nodeCount}`);
  const old = join(folder, 'old/n1');
  const stops = random() < 0.5 ? stopsOf(folder) : stopsOf(folder).reverse();
  for (const stop of stops) {
    const data = join(folder, stop, 'n1');
    const matches = pathsIn(data).filter((path) => kind.path.test(path));
    const paths = (kind.pick?.(matches) ?? matches).filter((path) =>
      FAULTS[fault].fits({ path, data, old, kind }),
    );
    const path = paths[Math.floor(random() * paths.length)];
    if (path) return { kind, stop, path, old, random };
  }
  return undefined;
}

class Trial {
  wrong = new Map();
  failed = new Map(); // for good, at a node that was ready
  deadline = Date.now() + LIMIT_MS;

  constructor(cluster, site) {
    Object.assign(this, { cluster, victim: cluster.nodes[0], answers: site.answers });
    Object.assign(this, inquiryOf(site.scene));
  }

  /** Calls `step` until it returns nothing. Otherwise it returns what `step` has missed last. */
  async repeat(step) {
    for (;;) {
      const missing = await step().catch((error) => error.stdout || error.message);
      const ended = allNodes(this.cluster).find((node) => node.ended);
      if (ended) return `${ended.name} has exited: ${ended.logTail(1)}`;
      if (!missing || this.wrong.size > 0 || Date.now() > this.deadline) return missing;
      await sleep(PAUSE_MS);
    }
  }

  async isReady(node) {
    const response = await fetch(`${node.inner}/readyz`).catch(() => undefined);
    await response?.arrayBuffer();
    return response?.ok;
  }

  /** Asks once, and removes the answered questions from the map. */
  async ask(node, questions, isReady) {
    const askOne = async ([name, question]) => {
      try {
        const answer = await question.get(node);
        if (!isDeepStrictEqual(answer, this.answers[name] ?? true)) {
          const state = isReady ? '' : ', not ready';
          this.wrong.set(name, `${name} (${node.name}${state}): ${JSON.stringify(answer)}`);
        }
        questions.delete(name);
      } catch (error) {
        question.error = `${name} (${node.name}): ${error.message}`;
        if (isReady && error instanceof Failure) this.failed.set(name, question.error);
      }
    };
    await Promise.all([...questions].map(askOne));
  }

  /** Until the node is ready, and has answered everything. */
  askAll(node, facts) {
    const questions = questionsOf(facts);
    const early = new Map([...questionsOf(facts)].filter(([name]) => NEVER_BEHIND.test(name)));
    return this.repeat(async () => {
      if (!(await this.isReady(node))) {
        await this.ask(node, early, false);
        return `${node.name} is not ready`;
      }
      await this.ask(node, questions, true);
      return [...questions.values()][0]?.error;
    });
  }

  /** Users of the damaged node, of its instances, and of a healthy node. */
  async askBoth(facts) {
    const nodes = [...this.cluster.nodes.slice(0, 2), ...this.cluster.fronts];
    return (await Promise.all(nodes.map((node) => this.askAll(node, facts)))).find(Boolean);
  }

  replicasAreEqual() {
    return this.repeat(async () => {
      await this.cluster.cli('log', 'verify').catch(async (error) => {
        await this.cluster.cli('log', 'scrub');
        throw error;
      });
    });
  }

  /** Returns what users or the operator miss. */
  async wholeSite() {
    const hasPeers = this.cluster.nodes.length > 1;
    return (
      (await this.askBoth(this.facts)) ??
      (await this.askAll(this.victim, { ...this.writes, ...(hasPeers && this.ofReplicas) })) ??
      (await this.replicasAreEqual()) ??
      [...this.failed.values()][0]
    );
  }

  /** A single node that may have lost the facts that `holds` matches. Nothing keeps users from a
   * node that is not ready, so it is asked all the same. Returns what else they miss. */
  async restOfSite(holds) {
    const questions = questionsOf(this.facts);
    let rounds = 0;
    const missing = await this.repeat(async () => {
      await this.victim.healthy();
      await this.ask(this.victim, questions, false);
      const other = [...questions].find(([name]) => !holds.test(name));
      if (other) return other[1].error;
      return questions.size > 0 && ++rounds < ROUNDS_AFTER_LOSS ? AGAIN : undefined;
    });
    this.lost = [...questions.keys()];
    return missing === AGAIN ? undefined : missing;
  }
}

const questionsOf = (facts) => new Map(Object.entries(facts).map(([name, get]) => [name, { get }]));

async function judge(trial, holds) {
  const missing = await (holds ? trial.restOfSite(holds) : trial.wholeSite());
  if (trial.wrong.size > 0) return { outcome: 'wrong', why: [...trial.wrong.values()].join('; ') };
  if (missing && holds) return { outcome: 'spread', why: missing };
  if (missing)
    return { outcome: trial.cluster.nodes.length > 1 ? 'noticed' : 'down', why: missing };
  return trial.lost?.length > 0 ? { outcome: 'lost', why: trial.lost.join() } : { outcome: 'fine' };
}

/** Resolves with the outcome, or with nothing if no file of the kind can have the fault. */
async function runCell(cell) {
  const target = chooseTarget(cell);
  if (!target) return {};
  const site = readSite(cell.folder);
  const cluster = await copyOfSite(cell.folder, site, target.stop);
  const [victim] = cluster.nodes;
  const data = join(victim.dir, 'data');
  const fault = FAULTS[cell.fault].inject({ ...target, data, library: cell.library }) ?? {};
  const mayLose = cell.nodeCount === 1 && !(fault.onlyAt < target.kind.headBytes);
  try {
    for (const node of [victim, ...cluster.fronts]) node.env = fault.env;
    for (const node of allNodes(cluster)) node.start();
    const verdict = await judge(new Trial(cluster, site), mayLose ? target.kind.holds : undefined);
    const where = [target.stop, target.path, fault.detail].filter(Boolean).join(', ');
    const logs = [victim, ...cluster.fronts].map((node) => readFileSync(node.log, 'utf8'));
    return { ...verdict, where, log: logs.join('\n') };
  } finally {
    await Promise.all(allNodes(cluster).map((node) => node.kill()));
    await cluster.stop();
    fault.ends?.();
  }
}

if (process.argv[1].endsWith('cell.mjs')) {
  delete process.env.WEIR_E2E_LOGS; // the parent keeps those of bad cells
  process.on('message', async (cell) => process.send(await runCell(cell)));
  process.on('disconnect', () => process.exit());
}
