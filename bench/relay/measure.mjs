// Each part has a cluster of its own. One that fails does not stop the others.
import { UNCHECKED } from '../../tests/e2e/lib/relay.mjs';
import { withCluster } from '../lib/run.mjs';
import { apply } from './apply.mjs';
import { cpuVersusNginx, share } from './cpu.mjs';
import { farWithBbr, farWithCubic } from './far.mjs';
import { FRONT_NODES, homeCpu } from './homes.mjs';
import { protectedCpu } from './protected.mjs';
import { room } from './room.mjs';
import { freeze, hop, kill, originFetches } from './tree.mjs';

const PART_LIMIT_MS = 300_000;
const CONFIG = `media.ladder = none\nchat.rate_ms = 0\nlog.segment_mib = 64\n${UNCHECKED}`;
/** Children of one relay in a part's tree; the nodes tell the relays. */
const CHILDREN = new Map([
  [originFetches, 3],
  [hop, 1],
  [kill, 2],
  [freeze, 2],
  [apply, 1],
]);
const QUICK_LINES = {
  origin_fetches: originFetches,
  hit_ratio: originFetches,
  cpu_vs_nginx: cpuVersusNginx,
  hop_ms: hop,
  kill_stall_ms: kill,
  share,
  home_cpu_ratio: homeCpu,
  page_hit_ratio: homeCpu,
};
const LINES = {
  ...QUICK_LINES,
  freeze_stall_ms: freeze,
  apply,
  far_bbr: farWithBbr,
  far_cubic: farWithCubic,
  room,
  protected_cpu_ratio: protectedCpu,
};

function chosenParts(names, isQuick) {
  const unknown = names.find((name) => !Object.hasOwn(LINES, name));
  if (unknown !== undefined) {
    console.error(`no line '${unknown}'; there is: ${Object.keys(LINES).join(' ')}`);
    process.exit(2);
  }
  if (names.length > 0) return new Set(names.map((name) => LINES[name]));
  return new Set(Object.values(isQuick ? QUICK_LINES : LINES));
}

function withinLimit(work) {
  const late = new Promise((_, fail) => {
    setTimeout(() => fail(new Error('it takes too long')), PART_LIMIT_MS).unref();
  });
  return Promise.race([work, late]);
}

const args = process.argv.slice(2);
const isQuick = args.includes('--quick');
const names = args.filter((arg) => arg !== '--quick').map((arg) => arg.replace(/^relay\./, ''));
const effort = isQuick ? { seconds: 6, rounds: 1 } : { seconds: 20, rounds: 3 };
let status = 0;
for (const part of chosenParts(names, isQuick)) {
  try {
    const children = CHILDREN.has(part) ? `relay.children = ${CHILDREN.get(part)}` : '';
    const measure = (cluster) => withinLimit(part(cluster, effort));
    const fronts = part === homeCpu ? FRONT_NODES : 0;
    await withCluster(`${CONFIG}\n${children}`, measure, 3, { fronts });
  } catch (e) {
    console.error(`${part.name} has failed:`, e);
    status = 1;
  }
}
process.exit(status);
