import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load } from './load.mjs';

const { frameCode, frameUrl } = await load('embed/code.ts');
const { captionsOf } = await load('embed/options.ts');

const SITE = 'https://live.example';

test('a frame waits for a click unless it is told otherwise, and keeps its query', () => {
  assert.equal(frameUrl('/embed/al?ticket=x', SITE), `${SITE}/embed/al?ticket=x&autoplay=0`);
  assert.equal(frameUrl('/embed/al', SITE, { autoplay: true, start: 0 }), `${SITE}/embed/al?t=0`);
  assert.equal(frameUrl('/embed/al/chat', SITE, { muted: true }), `${SITE}/embed/al/chat`);
});

test('a channel with the name of a kind gets a player', () => {
  assert.match(frameCode(frameUrl('/embed/chat', SITE), 'x'), /autoplay=0.*allowfullscreen/);
});

test('a title stays text', () => {
  const code = frameCode(`${SITE}/embed/al`, `"><b a='&`);
  assert.match(code, / title="&#34;&#62;&#60;b a=&#39;&#38;" /);
});

test('captions are a language, or on or off', () => {
  const of = (query) => captionsOf(new URLSearchParams(query));
  const queries = ['', 'captions', 'captions=on', 'captions=0', 'captions=pt-BR', 'captions=no'];
  assert.deepEqual(queries.map(of), [undefined, true, true, false, 'pt-br', 'no']);
  assert.equal(of('captions=<b>'), true);
});
