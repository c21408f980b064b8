// What the doctor tells operators about a speech server, and what the API tells editors.
import assert from 'node:assert/strict';
import { after, afterEach, describe, test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { studio } from '../lib/recording.mjs';
import { doctorSpeech } from './doctor.mjs';
import { startSpeechServer } from './speech_server.mjs';

const KEY = 'the-key-of-the-speech-server';
const server = await startSpeechServer({ key: KEY });
const OPTIONS = `speech.url = ${server.url}\nspeech.key = ${KEY}\n`;
after(() => server.close());

describe('the doctor', () => {
  afterEach(() => (server.script = null));

  test('sends a sample that a recogniser understands', async () => {
    const found = await doctorSpeech(`${OPTIONS}speech.fields = temperature=0, audio_ctx=384`);
    assert.match(found, /^good 127.0.0.1 recognises ".* and welcome to the meeting"/m);
    assert.match(found, /127.0.0.1 takes [\d.]+ s for 2.2 s of speech/);
    assert.deepEqual(server.requests.at(-1).fields, {
      model: 'whisper-1',
      language: 'en',
      response_format: 'verbose_json',
      temperature: '0',
      audio_ctx: '384',
    });
  });

  test('names a wrong key, without showing it', async () => {
    const url = `speech.url = ${server.url}/v1/\n`;
    assert.match(await doctorSpeech(url), /^problem .* status 401.* -> Set speech.key\.$/);
    const found = await doctorSpeech(`${url}speech.key = another-key-altogether`);
    assert.match(found, /provided: \[hidden\].* -> Correct speech.key\.$/);
  });

  test('names a wrong path, and an absent server', async () => {
    const wrong = await doctorSpeech(`speech.url = ${server.url}/inference`);
    assert.match(wrong, /status 404: .*Invalid URL.* -> .*--inference-path/);
    const gone = await startSpeechServer();
    await gone.close();
    const absent = await doctorSpeech(`speech.url = ${gone.url}`);
    assert.match(absent, /^problem 127.0.0.1 can't be reached: .* -> Start it/);
  });

  const ok = (body) => ({ status: 200, body });
  for (const [what, response, finding] of [
    ['a page', ok('<html><h1>Please log in</h1>'), /a web page: Please log in -> Check that/],
    ['plain text', ok('Private words'), /something other than JSON -> /],
    ['other JSON', ok('{"models":[]}'), /JSON that is no transcription -> /],
    ['no segments', ok('{"text":"Private words"}'), /without timed segments -> .*verbose_json/],
    ['an error', ok(`{"error":"bad ${KEY}"}`), /with an error: .*bad \[hidden\]/],
    ['a long response', ok(' '.repeat(1 << 20)), /made it too long/],
    ['a redirect', { status: 308, body: '' }, /status 308 -> Write its final URL/],
    ['a failure', { status: 500, body: 'out of memory' }, /status 500: out of memory -> See/],
    ['silence', '[BLANK_AUDIO]', /^problem .* finds no speech in it -> /],
    ['other words', 'Guten Morgen', /^warning .* recognises "Guten Morgen" instead of/],
  ]) {
    test(`names ${what}`, async () => {
      server.script = () => response;
      assert.match(await doctorSpeech(OPTIONS), finding);
    });
  }

  test('names a server that hangs', async (t) => {
    const silent = await startSpeechServer();
    t.after(() => silent.close());
    silent.hang();
    const found = await doctorSpeech(`speech.url = ${silent.url}`, 3000);
    assert.match(found, /^problem .* has not responded within 3 s -> .*raise --timeout/);
  });
});

test('editors learn the host, and what is missing', async (t) => {
  const cluster = await Cluster.start('', undefined, 1);
  t.after(() => cluster.stop());
  const [node] = cluster.nodes;
  const mara = await studio(cluster, 'mara');
  const stranger = await studio(cluster, 'bea');
  const expected = { status: 200, mode: 'off', server: null, sends_protected: false };
  const shows = (changes) =>
    until('the state', async () => {
      const state = await mara.must('GET', '/captions/automatic');
      assert.deepEqual(state, Object.assign(expected, changes));
      return true;
    });
  const restart = async (options) => {
    await node.kill('SIGTERM');
    cluster.rewrite(node, options);
    node.start();
    await cluster.ready();
  };
  await shows({ language: null, missing: ['no_server', 'no_language'] });
  const refused = await mara.ask('GET', '/captions/automatic', undefined, stranger.owner);
  assert.equal(refused.status, 403);
  const wrong = await mara.ask('PUT', '/settings', { auto_captions: 'on' });
  assert.match(wrong.message, /expected off, recordings or live/);

  await mara.must('PUT', '/settings', { auto_captions: 'Live', languages: 'pt-BR' });
  await shows({ mode: 'live', language: 'pt-br', missing: ['no_server'] });
  await mara.must('POST', '', { language: 'de' });
  await restart(OPTIONS);
  await shows({ server: '127.0.0.1', language: 'de', missing: [] });
  await mara.must('PUT', '/audience', { audience: 'invited' });
  await shows({ missing: ['protected'] });
  await restart(`${OPTIONS}speech.send_protected = yes`);
  await cluster.cli('channel', 'set', 'mara', 'auto_captions', 'off');
  await shows({ mode: 'off', sends_protected: true, missing: [] });
});
