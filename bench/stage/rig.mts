// A site, and for each seat a machine with a link, a browser, a mouth and an ear.
import { join } from 'node:path';
import type { Browser, Page } from 'playwright-core';
import { range, stops } from '../../bench/lib/run.mjs';
import type { Cluster } from '../../tests/e2e/lib/cluster.mjs';
import { type Machine, Network } from '../../tests/e2e/lib/faults/network.mjs';
import type { Person } from '../../tests/e2e/lib/people.mjs';
import {
  addVisitor,
  launchOn,
  ROUTER,
  runOn,
  startOnRouter,
} from '../../tests/e2e/stage/machines.mjs';
import { observe } from '../../tests/e2e/stage/observer.mjs';
import { CONFIG, streamer } from '../../tests/e2e/stage/people.mjs';
import { type Devices, installDevices } from './devices.mjs';
import { Link, startDelay } from './links.mjs';
import { Sound } from './sound.mjs';
import { AMPLITUDE, FLASH_PERIOD_MS, PITCHES_HZ } from './tones.mjs';

export type Sources = Pick<Devices, 'voice' | 'hasNoise'>;

/** Nobody sees the pages, and a small window is cheap to draw. */
const VIEWPORT = { width: 480, height: 360 };

/** Runs in the page. Without a GPU, showing video costs more than decoding it. */
function hideMovingParts(): void {
  const sheet = new CSSStyleSheet();
  sheet.replaceSync(`video, canvas { display: none !important }
    meter, [role=meter] { opacity: 0 !important }
    * { animation: none !important; transition: none !important }`);
  document.adoptedStyleSheets = [sheet];
}

export class Seat {
  readonly link: Link;
  readonly hz: number;
  private browser?: Browser;

  constructor(
    readonly number: number,
    readonly machine: Machine,
    private readonly sound: Sound,
  ) {
    this.link = new Link(machine);
    this.hz = PITCHES_HZ[number];
  }

  devices(sources: Sources): Devices {
    return { ...sources, hz: this.hz, amplitude: AMPLITUDE, periodMs: FLASH_PERIOD_MS };
  }

  async newPage(sources: Sources): Promise<Page> {
    const browser = (this.browser ??= await this.launch());
    const permissions = ['camera', 'microphone'];
    const context = await browser.newContext({ viewport: VIEWPORT, permissions });
    await context.addInitScript(installDevices, this.devices(sources));
    await context.addInitScript(observe);
    await context.addInitScript(hideMovingParts);
    const page = await context.newPage();
    page.on('dialog', (dialog) => void dialog.accept());
    page.on('pageerror', (error) => console.error(`seat ${this.number}: ${error.message}`));
    return page;
  }

  private async launch(): Promise<Browser> {
    const args = ['--use-fake-ui-for-media-stream'];
    const browser = await launchOn(this.machine, args, this.sound.environment(this.number));
    stops.push(() => browser.close());
    return browser;
  }
}

export type Node = Awaited<ReturnType<Cluster['makeNode']>> & {
  name: string;
  process: { pid: number };
};

export interface Rig {
  cluster: Cluster & { nodes: Node[] };
  owner: Person & { name: string };
  sound: Sound;
  seats: Seat[];
}

/** Runs `measure`, and then ends all that was started. */
export async function withRig(
  { people, nodes = 1, jitterMs = 0 }: { people: number; nodes?: number; jitterMs?: number },
  measure: (rig: Rig) => Promise<void>,
): Promise<void> {
  const network = new Network();
  stops.push(() => network.remove());
  // The next rig's links have the same names.
  for (const table of ['raw', 'mangle', 'nat']) {
    stops.push(() => runOn(ROUTER, `iptables -t ${table} -F`));
  }
  try {
    const options = { defaultDeadlines: 'a benchmark' };
    const cluster = (await startOnRouter(CONFIG, nodes, options)) as Rig['cluster'];
    stops.push(() => cluster.stop());
    startDelay(jitterMs);
    const sound = await Sound.start(join(network.dir, 'sound'));
    const seats = range(people).map(
      (number) => new Seat(number, addVisitor(network, cluster, `seat${number}`), sound),
    );
    const owner = (await streamer(cluster, 'mara')) as Rig['owner'];
    await measure({ cluster, owner, sound, seats });
  } finally {
    for (const stop of stops.splice(0).reverse()) await stop();
  }
}
