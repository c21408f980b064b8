// A stage's room while its home has no direct link to the other homes that get its pages.
import { test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { Network } from '../lib/faults/network.mjs';
import { account } from '../lib/room.mjs';
import { StageApi } from '../lib/stage/api.mjs';
import { asHost, asSpeaker, StagePage } from '../lib/stage/socket.mjs';

test('a speaker meets the host although the link between their nodes is cut', async (t) => {
  const network = new Network();
  const options = { network, whip: true, direct: 'links matter' };
  const cluster = await Cluster.start('', undefined, 3, options);
  t.after(async () => {
    network.heal();
    await cluster.stop();
    network.remove();
  });
  const [first] = cluster.nodes;
  const { token } = await account(cluster, 'mara');
  await cluster.create('/api/admin/channels', { name: 'mara', owner: 'mara' });
  const ada = await (await StageApi.open(first, 'mara', token)).admit('Ada');

  (await StagePage.join(first.inner, 'mara', asHost(token))).close();
  const opened = (node) => /stage_room_opened/.test(node.logTail(1000));
  const home = await until('the room', () => cluster.nodes.find(opened));
  const host = await StagePage.join(home.inner, 'mara', asHost(token));

  for (const other of cluster.nodes.filter((node) => node !== home)) {
    network.cut(home, other);
    const began = Date.now();
    let speaker;
    await until('one room', async () => {
      if (!speaker || speaker.closeCode) {
        speaker = await StagePage.greet(other.inner, 'mara', asSpeaker(ada));
      }
      return speaker.state?.pairs.length === 1;
    });
    t.diagnostic(`paired through ${other.name} after ${Date.now() - began} ms`);
    await host.wait('that pair', () => host.pairWith(ada.id)?.id === speaker.state.pairs[0].id);
    speaker.close();
    await host.pairedWith();
    network.heal();
  }
});
