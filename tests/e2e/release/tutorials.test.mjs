// Follows each tutorial on a new cluster, and compares the output of its commands with the page.
import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { top, until } from '../lib/cluster.mjs';
import { Workplace } from './workplace.mjs';

const PAGES = join(top, 'docs/tutorials');
const FOLDER = 'build/tutorials';
const COMMAND = /^ {4}\$ (?<command>(?:.*\\\n)*.*)\n(?<output>(?: {4}(?!\$ ).*\n)*)/;
const FILE = /^Save this as `(?<path>.*)`:\n\n```\w+\n(?<text>[^]*?)^```/;
const STEP = new RegExp(`${COMMAND.source}|${FILE.source}`, 'gm');
// The test is faster than a reader, so it repeats these commands until their output is right.
const REPEATABLE = /^(curl|grep|weir (cluster status|broadcast list|log verify))|; sleep /;

const withSingleSpaces = (text) => text.trim().replace(/\s+/g, ' ');

/** `...` stands for any text. */
function patternOf(output) {
  const escaped = (text) => withSingleSpaces(text).replace(/[^\w ]/g, '\\$&');
  return new RegExp(`^${output.split('...').map(escaped).join('.*')}$`);
}

/** Each command has its own shell, so a file keeps the exported variables. */
async function type(place, command, output) {
  const file = `${FOLDER}/variables`;
  const script = `exec 2>&1; touch ${file}; . ${file}\n${command}\nexport -p >${file}`;
  const actual = await place.shell(script, top);
  assert.match(withSingleSpaces(actual), patternOf(output), `${command}\n${actual}`);
  return true;
}

/** With an old Node.js, the reader installs `ws`. The test can reach no registry. */
function lendWebSocket() {
  const modules = join(top, FOLDER, 'node_modules');
  mkdirSync(modules);
  symlinkSync(join(top, 'tests/e2e/node_modules/ws'), join(modules, 'ws'));
}

for (const name of readdirSync(PAGES)) {
  test(name, { timeout: 900_000 }, async (t) => {
    const up = `${FOLDER}/up`;
    const page = readFileSync(join(PAGES, name), 'utf8').replaceAll('build/up', up);
    const steps = [...page.matchAll(STEP)].map(({ groups }) => groups);
    assert.equal(steps.filter(({ command }) => command).length, page.match(/^\s*\$ /gm).length);

    const env = { ...process.env, WEIR_UP_FOLDER: up, no_proxy: '*' };
    const place = new Workplace(join(top, FOLDER), env);
    t.after(() => place.close());
    await place.open();
    if (!globalThis.WebSocket) lendWebSocket();
    for (const { command, output, path, text } of steps) {
      if (path) writeFileSync(join(top, path), text);
      else if (REPEATABLE.test(command)) await until(command, () => type(place, command, output));
      else await type(place, command, output);
    }
  });
}
