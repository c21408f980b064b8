// How old the newest backup gets, with default settings, under chat and video load.
import { join } from 'node:path';
import { Chat } from '../../../tests/e2e/lib/chat.mjs';
import { sleep, until, weir } from '../../../tests/e2e/lib/cluster.mjs';
import { film, print, sendFilm, start, withCluster } from '../../lib/run.mjs';

const STREAMS = 3;
const WRITERS = 40;
const MESSAGE_MS = 200; // of each writer: up to 200 messages a second in all

async function write(chat, isOver) {
  let sent = 0;
  while (!isOver()) {
    const [ack] = await Promise.all([chat.send(`message ${sent}`), sleep(MESSAGE_MS)]);
    if (ack.type === 'ack') sent++;
  }
  await chat.close();
  return sent;
}

async function load(cluster, isOver) {
  const video = film(join(cluster.dir, 'film.flv'), '640x360', 30, '3M');
  for (let i = 0; i < STREAMS; i++) {
    const { key } = await cluster.channel(`stream${i}`);
    sendFilm(video, `${cluster.nodes[i % cluster.nodes.length].rtmp}/${key}`);
  }
  const writers = [];
  for (let i = 0; i < WRITERS; i++) {
    const { token } = await cluster.user(`writer${i}`);
    const node = cluster.nodes[i % cluster.nodes.length];
    writers.push(write(await Chat.open(node.ws, { token, room: `stream${i % STREAMS}` }), isOver));
  }
  return writers;
}

async function measure(cluster, seconds) {
  const [target, key] = ['backup', 'backup.key'].map((name) => join(cluster.dir, name));
  const state = () => cluster.admin('GET', '/api/admin/backups');
  let end = Infinity;
  await cluster.cli('backup', 'keygen', key);
  const writers = await load(cluster, () => Date.now() > end);
  start(weir, ['backup', 'run', target, '--media', '--config', cluster.nodes[0].config]);
  await until('the first pass', async () => (await state()).age_ms !== null);
  end = Date.now() + seconds * 1000;
  let lagMs = 0;
  while (Date.now() < end) {
    lagMs = Math.max(lagMs, (await state()).age_ms);
    await sleep(100);
  }
  const sent = (await Promise.all(writers)).reduce((a, b) => a + b);
  const found = JSON.parse(await cluster.cli('backup', 'verify', target, '--key', key, '--json'));
  if (sent < seconds * 20) throw new Error(`only ${sent} messages were accepted`);
  if (found.media_files < seconds / 2 || found.records < sent / 2) {
    throw new Error(`the backup lacks the load: ${found.media_files} files, ${found.records}`);
  }
  print('years.backup_lag_s', lagMs / 1000, 's', 1);
}

export default function backup({ quick }) {
  const config = 'media.ladder = none\nchat.rate_ms = 0';
  return withCluster(config, (cluster) => measure(cluster, quick ? 30 : 400));
}
