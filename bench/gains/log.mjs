// librdkafka's acknowledged records a second, with the load of bench/kafka. Each run has a new
// cluster. It fails if a record is refused, or if the replicas differ.
import { execFileSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { percentile, print, range, words } from '../lib/run.mjs';

const BENCH = fileURLToPath(new URL('../kafka/run', import.meta.url));

/** Returns `{ value, unit }` by the name of the figure. */
function run(program, records) {
  const output = execFileSync(BENCH, words(`--alone --pairs 3 --records ${records}`), {
    env: { ...process.env, WEIR_BIN: program },
    stdio: ['ignore', 'pipe', 'inherit'],
    encoding: 'utf8',
  });
  const figures = {};
  for (const [, name, value, unit] of output.matchAll(/^kafka\.(\S+) (\S+) (\S+)$/gm)) {
    figures[name] = { value: Number(value), unit };
  }
  return figures;
}

const median = (all, of) => percentile(all.map(of), 50);

export async function measure({ quick, programs }) {
  const sides = ['released', 'current'];
  const pairs = range(quick ? 3 : 7).map(() => ({}));
  for (const pair of pairs) {
    for (const side of sides) pair[side] = run(programs[side], quick ? 300_000 : 2_000_000);
    sides.reverse();
  }
  for (const [side, figures] of Object.entries(pairs[0])) {
    for (const [name, { unit }] of Object.entries(figures)) {
      const value = median(pairs, (pair) => pair[side][name].value);
      print(`log.${side}.${name}`, value, unit, value < 100 ? 2 : 0);
    }
  }
  const ratio = median(pairs, (pair) => pair.current.acked.value / pair.released.acked.value);
  print('gains.log_rate_ratio', ratio, 'x', 2);
}
