// A room whose messages are stored in blocks comes back from a backup, also in another partition.
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Chat } from '../lib/chat.mjs';
import { Cluster } from '../lib/cluster.mjs';
import { Backup } from '../lib/restore.mjs';
import { account } from '../lib/room.mjs';

const CONFIG = `log.topic = chat partitions=2
log.free_mib_min = 1
limits.request_ms_per_address = 0
chat.rate_ms = 0`;
const ROOM = 'mara';
const WRITERS = 30;
// Blocks begin at 100 messages in a step. 50 more close one block, and leave the next one open.
const STEP_MS = 10_000;
const BUSY = 150;

const folder = mkdtempSync(join(process.env.WEIR_E2E_DIR ?? tmpdir(), 'weir-busy-room-'));
let site, backup, owner, writers, shown;

async function inRoom({ token }, use) {
  const chat = await Chat.open(site.nodes[0].ws, { token, room: ROOM });
  try {
    return await use(chat);
  } finally {
    await chat.close();
  }
}

async function messagesOf(chat) {
  const events = [];
  for (let page = []; ; events.unshift(...page)) {
    const request = { before: events[0]?.offset ?? 2 ** 40, limit: 100 };
    page = (await chat.must('history', request)).items;
    if (page.length === 0) return events.filter((event) => event.type === 'message');
  }
}

const messages = () => inRoom(owner, messagesOf);
const cardOf = (user) => inRoom(owner, (chat) => chat.must('card', { user }));

async function writeUntilBusy() {
  const perStep = new Map();
  let isBusy = false;
  const write = async (chat) => {
    for (let n = 0; !isBusy; n++) {
      const { offset } = await chat.must('send', { text: `number ${n}` });
      const step = Math.floor((await chat.sees('message', { offset })).time / STEP_MS);
      perStep.set(step, (perStep.get(step) ?? 0) + 1);
      isBusy ||= perStep.get(step) >= BUSY;
    }
  };
  await Promise.all(writers.map((writer) => inRoom(writer, write)));
}

before(async () => {
  site = await Cluster.start(CONFIG, folder, 1, { plain: 'the restored cluster has TLS' });
  owner = await account(site, ROOM);
  await site.create('/api/admin/channels', { name: ROOM, owner: ROOM });
  writers = [];
  while (writers.length < WRITERS) writers.push(await account(site, `writer${writers.length}`));
  await inRoom(owner, (chat) => chat.must('color', { color: '' })); // waits for the newest rules
  await writeUntilBusy();
  shown = await messages();
  backup = await Backup.make(site, folder);
  await backup.pass();
  await site.stop();
});

after(async () => {
  await site?.stop();
  rmSync(folder, { recursive: true, force: true });
});

for (const args of [[], ['--partitions', '16']]) {
  test(['history, nonces and purges after restore', ...args].join(' '), async (t) => {
    site = await backup.restore({ nodes: 1, args });
    t.after(() => site.stop());
    assert.deepEqual(await messages(), shown);

    for (const { user, text, nonce, offset } of [shown[0], shown.at(-40), shown.at(-1)]) {
      const writer = writers.find(({ name }) => name === user);
      const ack = await inRoom(writer, (chat) => chat.must('send', { text, nonce }));
      assert.equal(ack.offset, offset, 'a repeated nonce gets the first answer');
    }

    const { user } = shown.at(-1);
    const offsets = (list) => list.map(({ offset }) => offset).sort((a, b) => a - b);
    const own = shown.filter((message) => message.user === user);
    assert.deepEqual(offsets((await cardOf(user)).messages), offsets(own.slice(-50)));

    await inRoom(owner, (chat) => chat.must('purge', { user }));
    const purged = (m) => (m.user === user ? { ...m, text: '', deleted_by: ROOM } : m);
    assert.deepEqual(await messages(), shown.map(purged));
    await site.cli('replay', '--verify');
  });
}
