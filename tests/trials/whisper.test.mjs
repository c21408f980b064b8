// whisper.cpp's server, started as the manual says, accepts Weir's request. Its model has no
// weights, so it recognises nothing. `./dev whisper` runs this file.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { doctorSpeech } from '../e2e/captions/doctor.mjs';
import { Child } from '../e2e/lib/child.mjs';
import { freePorts, top, until } from '../e2e/lib/cluster.mjs';

function flagsOfManual(port) {
  const guide = readFileSync(`${top}/docs/operating/captions/speech-server.md`, 'utf8');
  const flags = /ExecStart=\S+((?:.*\\\n)*.*)/.exec(guide)[1].match(/[^\s\\]+/g);
  const replaced = {
    '--port': String(port),
    '--threads': '1',
    '--model': `${process.env.WHISPER_MODELS}/for-tests-ggml-tiny.bin`,
    '--vad-model': `${process.env.WHISPER_MODELS}/for-tests-silero-v6.2.0-ggml.bin`,
  };
  return flags.map((flag, i) => replaced[flags[i - 1]] ?? flag);
}

test("whisper-server reads the doctor's sample, and the doctor its response", async (t) => {
  const [port] = await freePorts(1);
  const url = `http://127.0.0.1:${port}`;
  const server = new Child('whisper-server', flagsOfManual(port));
  t.after(() => server.kill());
  await until('the server', async () => (await fetch(`${url}/health`)).ok);

  const found = await doctorSpeech(`speech.url = ${url}\nspeech.fields = audio_ctx=384`);
  t.diagnostic(found);
  assert.match(found, /^problem 127.0.0.1 accepts the sample, but finds no speech in it/);
  assert.match(server.err, /processing 'speech.wav' \(35760 samples, .* lang = en/);
  assert.match(server.err, /detected 1 speech segments/);
  const wrong = await doctorSpeech(`speech.url = ${url}/inference`);
  assert.match(wrong, /status 404.* -> .*--inference-path/);
});
