// What users ask of the site, through its public interfaces. Each fact resolves with its answer, or
// throws if it gets none. Asking changes no other fact.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { join } from 'node:path';
import { connect } from 'node:tls';
import { Chat } from '../lib/chat.mjs';
import { segments } from '../lib/recording.mjs';
import { sha256 } from '../lib/traffic.mjs';
import { customers, groupOffset, hasTopic, orders, produceTo } from './kafka.mjs';
import { committedRecords, recordsOfReplica, repeatedBatch } from './kafka.mjs';

const REQUEST_LIMIT_MS = 4000; // it is then asked again

/** A response after which a client does not try again. */
export class Failure extends Error {}

/** Without a token, it asks as the operator. With null, it asks as a visitor. */
async function request(node, method, path, { token, body } = {}) {
  const headers = {};
  if (token === undefined) headers['X-Weir-Secret'] = node.cluster.secret;
  if (token) headers.Authorization = `Bearer ${token}`;
  const signal = AbortSignal.timeout(REQUEST_LIMIT_MS);
  const options = { method, headers, body: JSON.stringify(body), signal, redirect: 'manual' };
  const response = await fetch(node.inner + path, options);
  const bytes = Buffer.from(await response.arrayBuffer());
  assert.ok(response.status !== 503, `503 ${bytes}`);
  if (response.status >= 500) throw new Failure(`${response.status} ${bytes}`);
  return { status: response.status, bytes };
}

/** The part of a JSON response that `pick` selects, or the status of a refusal. */
async function json(node, path, pick, options = {}) {
  const { status, bytes } = await request(node, options.body ? 'POST' : 'GET', path, options);
  return status < 300 ? pick(JSON.parse(bytes)) : status;
}

/** Lost video may be reported as not found. Only other bytes would be wrong. */
async function media(node, path) {
  const { status, bytes } = await request(node, 'GET', path, { token: null });
  if (status !== 200) throw new Failure(`${path}: ${status}`);
  return sha256(bytes);
}

async function isServed(node, path) {
  return (await request(node, 'GET', path, { token: null })).status === 200;
}

async function chatHistory(node) {
  const chat = await Chat.open(node.ws, { room: 'ada', history: 50 });
  const { items } = await chat.answer((m) => m.type === 'history').finally(() => chat.close());
  return items.filter((item) => item.type === 'message').map((item) => item.text);
}

async function offersTls(node) {
  const socket = connect({ host: node.address, port: node.ports.https, rejectUnauthorized: false });
  await once(socket, 'secureConnect').finally(() => socket.destroy());
  return true;
}

/** The broadcast that a stop has interrupted ends, and has all video that it lists. */
async function isWholeRecording(node, broadcast) {
  const path = `/api/channels/eve/broadcasts/${broadcast}/timeline`;
  assert.equal(
    await json(node, '/api/channels/eve/broadcasts', ({ live }) => Boolean(live)),
    false,
  );
  assert.equal(await json(node, path, (timeline) => Boolean(timeline.has_pending)), false);
  for (const { path: segment, isGap } of await segments(node, `/hls/eve/vod/${broadcast}.m3u8`)) {
    if (!isGap) await media(node, segment);
  }
  return true;
}

/** The passages with a word of the captions, once the index is complete. */
function passagesOf(node) {
  return json(node, '/api/channels/ada/broadcasts?passages=1&q=speech', (list) => {
    assert.ok(!list.incomplete, 'the search is incomplete');
    return list.broadcasts.flatMap(({ passages }) => passages.map(({ text }) => text));
  });
}

export const GRANT = { user: 'ben', channel: 'ada', tier: 1, months: 1 };

/** `scene` has the tokens and paths that site.mjs has made. */
function factsOfSite(scene) {
  const me = (token) => (node) => json(node, '/api/me', ({ user }) => user, { token });
  const each = (name, paths, get) =>
    Object.fromEntries(paths.map((path, i) => [`${name} ${i}`, (node) => get(node, path)]));
  const ids = ({ broadcasts }) => broadcasts.map(({ broadcast }) => broadcast);
  const grantAgain = { body: { ...GRANT, key: 'late' } };
  return {
    account: me(scene.tokens.ben),
    'new account': me(scene.tokens.cem),
    'deleted account': me(scene.tokens.gone),
    'watch positions': (node) =>
      json(node, '/api/me/positions', ({ positions }) => positions.map((p) => p.position_ms), {
        token: scene.tokens.ben,
      }),
    'ledger entries': (node) => json(node, '/api/admin/ledger/entries', ({ entries }) => entries),
    'ledger key': (node) => json(node, '/api/admin/subs', (sub) => sub.duplicate, grantAgain),
    chat: chatHistory,
    broadcasts: (node) => json(node, '/api/channels/ada/broadcasts', ids),
    'broadcasts found': passagesOf,
    ...each('video', scene.video, media),
    ...each('deleted video', scene.deletedVideo, isServed),
    ...each('live video', scene.liveVideo ?? [], media),
    ...each('interrupted broadcast', scene.interrupted ?? [], isWholeRecording),
    picture: (node) => media(node, scene.picture),
    tls: offersTls,
    orders,
    'orders repeated': (node) => repeatedBatch(node, scene),
    customers,
    'group offset': groupOffset,
    'deleted topic': (node) => hasTopic(node, 'drafts'),
  };
}

/** The same answers, from the node's own replicas. */
const OF_REPLICAS = {
  orders: (node) => orders(node, recordsOfReplica),
  customers: (node) => customers(node, recordsOfReplica),
};

/** New records in Weir's own topics and in a created one. Each resolves with true. */
const WRITES = {
  async 'account written'(node) {
    const body = { name: `new_${node.name}` };
    return [201, 409].includes((await request(node, 'POST', '/api/admin/users', { body })).status);
  },
  async 'customers written'(node) {
    await produceTo(node, 'customers', [['clock', 'tick']]);
    return true;
  },
};

const valuesOf = (records) => records.map(({ value }) => `${value}`).filter((v) => v !== 'tick');
const targetsOfBackups = (node) =>
  json(node, '/api/admin/backups', ({ backups }) => backups.map(({ target }) => target));

/** Partition 1 is in the second shard. */
const OF_RECORDS_ONLY = {
  facts: (scene) => ({
    'first shard': async (node) => valuesOf(await committedRecords(node, 'events', 0)),
    'second shard': async (node) => valuesOf(await committedRecords(node, 'events', 1)),
    // Reports may be lost until the next pass.
    'unknown backups': async (node) =>
      (await targetsOfBackups(node)).filter((target) => !scene.backups.includes(target)),
  }),
  ofReplicas: {},
  writes: {
    async 'second shard written'(node) {
      await produceTo(node, 'events', [['clock', 'tick']], 1);
      return true;
    },
    async 'backup reported'(node) {
      const target = join(node.cluster.dir, 'backup');
      await node.cluster.cli('backup', 'keygen', join(node.cluster.dir, 'key'));
      await node.cluster.cli('backup', 'run', target, '--once');
      assert.ok((await targetsOfBackups(node)).includes(target), 'the backup is not listed');
      return true;
    },
  },
};
const OF_SITE = { facts: factsOfSite, ofReplicas: OF_REPLICAS, writes: WRITES };

/** What to ask of a cluster: its `facts`, those `ofReplicas`, and `writes`. */
export function inquiryOf(scene) {
  const inquiry = scene.isRecordsOnly ? OF_RECORDS_ONLY : OF_SITE;
  return { ...inquiry, facts: inquiry.facts(scene) };
}
