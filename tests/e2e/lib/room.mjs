// A channel with its owner in the chat. Each further person connects to the next node.
import { execFileSync } from 'node:child_process';
import { Chat } from './chat.mjs';
import { until } from './cluster.mjs';

export async function account(cluster, name) {
  await cluster.create('/api/admin/users', { name });
  const { token } = await cluster.create(`/api/admin/users/${name}/tokens`, {
    scopes: ['chat', 'account', 'channel'],
  });
  const api = (method, path, body) =>
    fetch(cluster.nodes[0].http + path, {
      method,
      headers: { Authorization: `Bearer ${token}` },
      body: Buffer.isBuffer(body) ? body : JSON.stringify(body),
    });
  return { name, token, api };
}

/** Waits until every node knows a new channel. Before that, a node may refuse its room. */
export async function knownEverywhere(cluster, name) {
  const fronts = cluster.fronts?.filter((front) => front.process && !front.ended) ?? [];
  for (const node of [...cluster.nodes, ...fronts])
    await until('the channel', () => node.get(`/api/channels/${name}`));
}

export async function openRoom(t, cluster, name) {
  let turn = 0;
  const enter = async (
    person = {},
    options = {},
    node = cluster.nodes[turn++ % cluster.nodes.length],
  ) => {
    const url = options.inner
      ? `${(node.relay ?? node).inner.replace('http', 'ws')}/chat`
      : node.ws;
    const chat = await until('the room', () =>
      Chat.open(url, { room: name, token: person.token, ...options }),
    );
    t.after(() => chat.close());
    return Object.assign(chat, { name: person.name, token: person.token, api: person.api });
  };
  const first = await account(cluster, name);
  await cluster.create('/api/admin/channels', { name, owner: name });
  await knownEverywhere(cluster, name);
  const owner = await enter(first);
  await owner.must('log');
  await owner.must('color', { color: '' }); // both wait for the newest rules
  const guest = async (user, role, options) => {
    const chat = await enter(await account(cluster, user), options);
    if (role) {
      await owner.must('role', { user, role });
      await until('the role', async () => (await chat.must('state')).role === role);
    }
    return chat;
  };
  return { owner, guest, enter };
}

/** A GIF of so many frames, or a PNG. With an odd number, each frame has its own palette. */
export function picture(frames, size = '112x112') {
  return execFileSync(
    'ffmpeg',
    [
      '-v',
      'error',
      '-f',
      'lavfi',
      '-i',
      `testsrc2=size=${size}:rate=10`,
      '-frames',
      String(frames),
      ...(frames > 1
        ? ['-global_palette', String(1 - (frames % 2)), '-f', 'gif']
        : ['-c', 'png', '-f', 'image2pipe']),
      '-',
    ],
    { maxBuffer: 1 << 24 },
  );
}
