// The table of deliberate faults (base/fault.h), with the tests that must find them.
import { callsOf, stringsIn } from './c_source.mts';
import * as md from './markdown.mts';
import { meaningsOf, read, unique, type Output } from './project.mts';

export function faults(): Output[] {
  const names = unique(callsOf('fault_on').flatMap(({ args }) => stringsIn(args[0]))).sort();
  const meanings = meaningsOf('tools/reference/faults.txt', names);
  const [plan, proof] = [read('tests/plan.txt'), read('jepsen/control/proof.c')];
  const rows = names.map((name) => {
    const planned = plan.match(new RegExp(`^\\S+finds_${name}(?= )`, 'gm')) ?? [];
    const others = proof.includes(`{"${name}",`) ? ['--faults'] : [];
    return [
      md.code(name),
      meanings.get(name) ?? '',
      [...planned, ...others].map(md.code).join(', '),
    ];
  });
  return [md.section('docs/internals/faults.md', md.table(['fault', 'effect', 'found by'], rows))];
}
