// The share of a recording in which the picture stands still, with WHIP on a line that loses 5 % of
// its packets in both directions, and has a round trip of 50 ms.
import { join } from 'node:path';
import { sleep } from '../../tests/e2e/lib/cluster.mjs';
import { lossyRelay, pictures } from '../../tests/e2e/lib/whip/loss.mjs';
import { recording } from '../../tests/e2e/lib/media.mjs';
import { closeWhipLibrary, loadFilm, WhipSender } from '../../tests/e2e/lib/whip/senders.mjs';
import { film, print, stops, withCluster } from '../lib/run.mjs';

const RATE = 30;
const LOSS = 0.05;
const DELAY_MS = 25;

/** The time of each sent picture counts as frozen, unless the recording has it intact. */
export async function measureFrozen({ quick }) {
  const measure = async (cluster) => {
    const [node] = cluster.nodes;
    const path = film(join(cluster.dir, 'film.mp4'), '640x360', RATE, '2500k');
    const { key } = await cluster.channel('lossy');
    const line = await lossyRelay(node.ports.rtmps, LOSS, DELAY_MS);
    stops.push(line.close);
    const sender = await WhipSender.start(loadFilm(path), node.whip, key, { line });
    stops.push(() => sender.close());
    await sleep(quick ? 20_000 : 120_000);
    sender.isPaused = true;
    await sleep(1000); // DELETE would overtake the last packets
    await sender.stop();

    const { of } = await recording(node, 'lossy');
    const intact = new Set(await pictures(path));
    const stored = await pictures(node.http + of('source'));
    const moving = stored.filter((hash, i) => intact.has(hash) && hash !== stored[i - 1]);
    print('inputs.frozen_share', 100 * (1 - moving.length / sender.pictures), '%', 2);
  };
  await withCluster('media.rung_height = 0', measure, 1, { whip: true }).finally(closeWhipLibrary);
}
