// The features that need level 10 or 14 of the fold rules, for tests of upgraded clusters.
import assert from 'node:assert/strict';
import { until } from '../lib/cluster.mjs';

export const SITE_RULES = 10;
export const INPUT_RULES = 14;
const TOO_EARLY = /: 503 .*once all nodes run this version/;
const EVENT = { title: 'Lesson', start: '2090-03-01T19:00', zone: 'Europe/Berlin' };

const operatorAt = (node) => (method, path, body) => node.cluster.admin(method, path, body, node);

/** `node` runs the new program, and its `webhooks.hosts` names the receiver. */
export async function assertSiteFeaturesRefused(node, channel, receiver) {
  const ask = operatorAt(node);
  const requests = [
    ['PUT', '/api/admin/site/settings', { name: 'Too early' }],
    ['PUT', '/api/admin/audience', { private: true }],
    ['PUT', `/api/channels/${channel}/audience`, { audience: 'invited' }],
    ['POST', `/api/channels/${channel}/schedule`, EVENT],
    ['POST', '/api/admin/webhooks', { url: receiver.newHook().url }],
    [
      'POST',
      '/api/admin/relays',
      { name: 'near', public: `http://${receiver.host}`, trusted: true },
    ],
  ];
  for (const [method, path, body] of requests) {
    await assert.rejects(ask(method, path, body), TOO_EARLY, path);
  }
}

/** `node` runs the new program. The channel is live. */
export async function assertInputsRefused(node, channel, receiver) {
  const path = `/api/channels/${channel}`;
  const requests = [
    ['PUT', 'pull', { address: `http://${receiver.host}/live.m3u8` }],
    ['POST', 'schedule', { ...EVENT, recordings: ['0000000000000001'] }],
    ['POST', 'captions', { language: 'en', text: 'Too early' }],
  ];
  for (const [method, what, body] of requests) {
    await assert.rejects(operatorAt(node)(method, `${path}/${what}`, body), TOO_EARLY, what);
  }
  const headers = {
    'X-Weir-Secret': node.cluster.secret,
    'Tus-Resumable': '1.0.0',
    'Upload-Length': '1',
  };
  const upload = await node.fetch(`${path}/uploads`, { method: 'POST', headers });
  assert.match(`uploads: ${upload.status} ${await upload.text()}`, TOO_EARLY);
}

async function useWebhook(node, channel, receiver) {
  const ask = operatorAt(node);
  const hook = await receiver.register(
    (path, body) => ask('POST', path, body),
    '/api/admin/webhooks',
  );
  const { name } = await node.cluster.user('new_subscriber');
  await ask('POST', '/api/admin/subs', { user: name, channel, key: name, tier: 1, months: 1 });
  await until('a delivery', () => hook.requests.some(({ body }) => body.includes(name)));
}

/** Uses each feature at `node`, and waits for its effect on all nodes. */
export async function useSiteFeatures(node, channel, receiver) {
  const ask = operatorAt(node);
  const path = `/api/channels/${channel}`;
  const onAllNodes = (what, holds) =>
    Promise.all(node.cluster.nodes.map((n) => until(`${what} on ${n.name}`, () => holds(n))));

  await ask('PUT', '/api/admin/site/settings', { name: 'Waters' });
  await onAllNodes('the name', async (n) => (await n.json('/api/site')).settings.name === 'Waters');

  const { id } = await ask('POST', `${path}/schedule`, EVENT);
  await onAllNodes(
    'the event',
    async (n) => (await n.json(`${path}/schedule`)).events[0].id === id,
  );

  await useWebhook(node, channel, receiver);

  await ask('PUT', `${path}/audience`, { audience: 'invited' });
  await onAllNodes('the audience', async (n) => (await n.fetch(path)).status === 403);
}
