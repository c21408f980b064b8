// A bot that greets, thanks followers, answers `!live`, and times out links. After a restart it
// continues where it has stopped: docs/reference/clients/library.md.
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { Site, type Chat } from 'weir-client';
import { WebSocket } from 'ws';

const TIMEOUT_S = 60;
const LINK = /https?:\/\//i;
const TEAM = ['owner', 'staff', 'moderator', 'vip'];

const [url, channel] = process.argv.slice(2);
const token = process.env.WEIR_TOKEN;
if (!channel || !token) {
  console.error('usage: WEIR_TOKEN=... npm start SITE_URL CHANNEL');
  process.exit(2);
}

const offsetFile = `${channel}.offset`;
const after = existsSync(offsetFile) ? Number(readFileSync(offsetFile, 'utf8')) : undefined;
const site = new Site({ url, token, WebSocket });
const room = site.room(channel, { after });

/** An event counts as handled when it arrives, so a crash can lose a reply, but repeats none. */
function saveOffset(): void {
  writeFileSync(`${offsetFile}.new`, String(room.offset));
  renameSync(`${offsetFile}.new`, offsetFile);
}

async function liveChannels(): Promise<string> {
  let count = 0;
  let viewers = 0;
  for await (const stream of site.list('/api/streams?limit=100', 'streams')) {
    count++;
    viewers += stream.viewers;
  }
  return `${count} channels are live, with ${viewers} viewers.`;
}

async function onMessage({ user, text, offset, badges, first }: Chat.Message): Promise<void> {
  if (user === room.user) return;
  if (LINK.test(text) && !badges.some(({ kind }) => TEAM.includes(kind))) {
    await Promise.all([
      room.ban(user, { seconds: TIMEOUT_S, reason: 'link' }),
      room.delete(offset),
    ]);
  } else if (text === '!live') {
    await room.send(await liveChannels(), { reply_to: offset });
  } else if (first) {
    await room.send(`Welcome, ${user}!`);
  }
}

room.on('message', onMessage);
room.on('follow', async ({ user, again }) => {
  if (user && !again) await room.send(`Thank you for following, ${user}!`);
});
room.on('event', saveOffset);
room.on('joined', ({ node }) => console.log(`joined ${channel} at ${node}`));
room.on('gap', (gap) => console.error(`missed the events from ${gap.after} to ${gap.until}`));
room.on('error', ({ message }) => {
  console.error(message);
  process.exit(1);
});
// Replies that still wait are sent first.
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => void site.close());
