// The build packs the list of emoji. Unpacking must give each one back.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { test } from 'node:test';
import { transformSync } from 'esbuild';

const evaluate = (code) => import(`data:text/javascript,${encodeURIComponent(code)}`);

test('the packed list has each emoji up to version 15, with its name', async () => {
  const source = readFileSync(new URL('../tools/emoji.ts', import.meta.url), 'utf8');
  const { emojiModule } = await evaluate(transformSync(source, { loader: 'ts' }).code);
  const path = createRequire(import.meta.url).resolve('unicode-emoji-json/data-by-emoji.json');
  const json = readFileSync(path, 'utf8');
  const all = Object.entries(JSON.parse(json)).filter(([, e]) => Number(e.emoji_version) <= 15);
  const { default: lists } = await evaluate(emojiModule(json));
  assert.deepEqual(lists, [all.map(([text]) => text), all.map(([, e]) => e.slug)]);
});
