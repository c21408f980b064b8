// The example in clients/examples/captions, with a stand-in that speaks Vosk's protocol.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, symlinkSync } from 'node:fs';
import { test } from 'node:test';
import { WebSocketServer } from 'ws';
import { Child } from '../lib/child.mjs';
import { Cluster, top, until } from '../lib/cluster.mjs';
import { SMALL, stream } from '../lib/recording.mjs';
import { captionStudio, liveBroadcast } from './studio.mjs';

const ANSWERS = [
  { partial: '' },
  { partial: 'could' },
  { partial: 'could even '.repeat(7) },
  {
    text: 'good evening',
    result: [
      { word: 'good', start: 0.5, end: 1, conf: 1 },
      { word: 'evening', start: 1, end: 1.75, conf: 1 },
    ],
  },
];

function compile(folder) {
  const filter = (path) => !path.endsWith('node_modules');
  cpSync(`${top}/clients/examples/captions`, folder, { recursive: true, filter });
  symlinkSync(`${top}/tests/e2e/node_modules`, `${folder}/node_modules`);
  execFileSync('node_modules/.bin/tsc', { cwd: folder, encoding: 'utf8' });
  return `${folder}/dist/main.js`;
}

/** It drops its first connection. */
async function standIn(t) {
  const server = new WebSocketServer({ host: '127.0.0.1', port: 0 });
  const messages = [];
  let connections = 0;
  t.after(() => server.close());
  server.on('connection', (socket) => {
    if (connections++ === 0) return socket.close();
    socket.on('message', (data, isBinary) => {
      if (isBinary) socket.send(JSON.stringify(ANSWERS[messages.length - 1] ?? { partial: '' }));
      messages.push(data);
    });
  });
  await once(server, 'listening');
  return { url: `ws://127.0.0.1:${server.address().port}`, messages };
}

test('the example captions a protected channel, also after its recogniser fails', async (t) => {
  const cluster = await Cluster.start(`${SMALL}media.ladder = audio`, undefined, 1);
  t.after(() => cluster.stop());
  const [node] = cluster.nodes;
  const program = compile(`${cluster.dir}/example`);
  const mara = await captionStudio(cluster, 'mara');
  const encoder = stream(node, mara.key, 90, { burst: 0, size: '64x36' });
  t.after(() => encoder.stop());
  const track = `/broadcasts/${await liveBroadcast(node, 'mara')}/captions/en`;
  await mara.must('PUT', '/audience', { audience: 'invited' });
  const { url, messages } = await standIn(t);
  const run = (token) =>
    new Child(process.execPath, [program, node.inner, 'mara', 'en', url], {
      env: { ...process.env, WEIR_TOKEN: token },
    });
  const refused = run('wrong');
  await until('the refusal', () => refused.process.exitCode === 1 || assert.fail(refused.err));
  const example = run(mara.token);
  t.after(() => example.kill());
  const only = /^WEBVTT\n\n00:\d+:(\S+) --> 00:\d+:(\S+)\ngood evening\n\n$/;
  const [, start, end] = await until('the final text', async () =>
    only.exec((await mara.send('GET', track)).file),
  );
  assert.ok(Math.abs((start % 2) - 0.5) < 0.2, `${start} is 0.5 s into a segment`);
  assert.equal((end - start).toFixed(2), '1.25');
  assert.deepEqual(JSON.parse(messages[0]), { config: { sample_rate: 16000, words: true } });
  assert.ok(messages[1].length === 16000 && messages[1].some((byte) => byte !== 0));
  assert.match(example.err, /stopped answering/);
});
