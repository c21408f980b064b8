// The longest pause of the front loops while snapshots, trimming and a backup run, with a chat.
import { join } from 'node:path';
import { Chat } from '../../../tests/e2e/lib/chat.mjs';
import { sleep, weir } from '../../../tests/e2e/lib/cluster.mjs';
import { print, start, withCluster } from '../../lib/run.mjs';
import { fill, idle, trimming, userRecord } from '../records.mjs';

const RETAIN_MS = 30_000;
const METRIC_MS = 121_000; // until the metric has forgotten the filling

async function measure(cluster, users) {
  const [target, key] = ['backup', 'backup.key'].map((name) => join(cluster.dir, name));
  const ofAll = (name) => Promise.all(cluster.nodes.map((node) => node.metric(name)));
  const confirmed = async () =>
    (await ofAll('weir_snapshots_confirmed_total')).reduce((a, b) => a + b);
  const { owner } = await cluster.channel('star');
  await fill(cluster, 'accounts', users, userRecord);
  await idle(cluster.nodes[0]);
  await cluster.cli('backup', 'keygen', key);
  start(weir, ['backup', 'run', target, '--config', cluster.nodes[0].config]);

  const before = await confirmed();
  const chat = await Chat.open(cluster.nodes[0].ws, { token: owner.token, room: 'star' });
  for (const end = Date.now() + METRIC_MS; Date.now() < end;) {
    await Promise.all([chat.send(`message at ${Date.now()}`), sleep(25)]);
  }
  const longest = Math.max(...(await ofAll('weir_loop_pause_max_microseconds')));
  await chat.close();
  const [accounts] = JSON.parse(await cluster.cli('log', 'describe', 'accounts', '--json'));
  const { age_ms: age } = await cluster.admin('GET', '/api/admin/backups');
  if (accounts.start_offset < users || age === null) throw new Error('no trimming, or no backup');
  print('years.snapshots', (await confirmed()) - before, 'snapshots', 0);
  print('years.loop_pause_ms', longest / 1000, 'ms', 1);
}

export default function pause({ quick }) {
  const config = `${trimming(RETAIN_MS)}\nchat.rate_ms = 0`;
  return withCluster(config, (cluster) => measure(cluster, quick ? 100_000 : 1_000_000));
}
