// Uploads with a source, against a site that the test plays.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from './load.mjs';

const { Sender } = await load('upload/sender.ts');

const TEXT = '0123456789';
const OPTIONS = { source: 'test:a', title: 'Canoes', chapters: [] };
const UPLOAD = { upload: 'a1', state: 'receiving', length: TEXT.length, offset: 0 };

const reply = (status, json) => new Response(JSON.stringify(json), { status });
const taken = (state) =>
  reply(409, { error: 'source_exists', existing: { broadcast: 'a1', state } });
const entry = { size: TEXT.length, read: async (from, to) => new Blob([TEXT.slice(from, to)]) };

/** The site gives these responses in turn, and stores each piece. */
async function send(responses, { file = entry, options = OPTIONS, open = [] } = {}) {
  const requests = [];
  let sent = '';
  const host = {
    network: {
      async fetch(url, { method, body }) {
        requests.push({ line: `${method} ${url}`, body });
        return responses.shift();
      },
    },
    async transfer({ body }) {
      sent += await body.text();
      return new Response(null, { status: 204 });
    },
    logIn: () => ({}),
    answers: async () => true,
    origin: () => '',
    failed: async () => assert.fail('it is no fault'),
    list: async () => open,
    patienceMs: 1000,
  };
  const sender = new Sender(host, 'mara', file, options, new AbortController().signal);
  const why = await sender.run();
  return { code: why?.code, sender, requests, sent };
}

test('details go to the route of imports, and a title alone to tus', async () => {
  const { requests, sent } = await send([reply(201, UPLOAD)]);
  const { metadata, ...body } = JSON.parse(requests[0].body);
  assert.equal(requests[0].line, 'POST /api/channels/mara/imports');
  assert.deepEqual(body, { ...OPTIONS, length: TEXT.length });
  assert.match(metadata, /title /);
  assert.equal(sent, TEXT);
  const plain = await send([reply(201, UPLOAD)], { options: { title: 'Canoes' } });
  assert.equal(plain.requests[0].line, 'POST /api/channels/mara/uploads');
});

test('an unfinished source continues, also in a channel without a free place', async () => {
  const open = Array.from({ length: 20 }, () => ({ ...UPLOAD, source: OPTIONS.source }));
  const responses = [taken('receiving'), reply(200, { ...UPLOAD, offset: 7 })];
  const { code, sender, sent } = await send(responses, { open });
  assert.deepEqual([code, sender.id, sender.existing, sent], [undefined, 'a1', undefined, '789']);
});

test('a source that has arrived is not sent again, and waits for no place', async () => {
  const open = Array.from({ length: 20 }, () => UPLOAD);
  for (const state of ['converting', 'done', 'trashed']) {
    const { code, sender, sent } = await send([taken(state)], { open });
    assert.deepEqual([code, sender.id, sender.existing.state, sent], [undefined, 'a1', state, '']);
  }
});

test('another length, an unreadable entry and an open upgrade end it at once', async () => {
  const other = await send([taken('receiving'), reply(200, { ...UPLOAD, length: 3 })]);
  assert.deepEqual([other.code, other.sent], ['other_file', '']);
  for (const read of [() => Promise.reject(new Error('CRC')), async () => new Blob(['0'])]) {
    const { code, sent } = await send([reply(201, UPLOAD)], { file: { ...entry, read } });
    assert.deepEqual([code, sent], ['unreadable', '']);
  }
  const waiting = await send([reply(503, { error: 'unavailable', cause: 'not_finalized' })]);
  assert.equal(waiting.code, 'unavailable');
});
