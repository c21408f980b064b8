// What the program serves and reads, taken from the program and its sources.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { top, weir } from '../lib/cluster.mjs';
import { filesIn } from '../lib/recording.mjs';

const sources = ['base/text', 'media/source', 'net', 'nodes', 'views']
  .flatMap((folder) => filesIn(join(top, folder)))
  .map((file) => readFileSync(file, 'utf8'))
  .join('\n');
const found = (pattern) => [...sources.matchAll(pattern)].map((match) => match[1]);

const numbers = [...sources.matchAll(/^#define (\w+) +(\d+)u?\b/gm)];

/** The value of a #define that is a plain number. */
export function constant(name) {
  const definitions = numbers.filter((match) => match[1] === name);
  assert.equal(definitions.length, 1, `definitions of ${name}`);
  return Number(definitions[0][2]);
}

export const REGION_HEADER = 'x-region';

export const HEADERS = [
  ...new Set(
    [
      ...found(/\b(?:http_header|api_header|http_head_field)\([^,]+, "([\w-]+)"/g),
      ...found(/^#define \w+ +"(X-Weir-[\w-]+)"/gm),
      // Loops over all fields read these.
      ...['accept-encoding', 'range', 'if-range', 'if-match', 'if-none-match'],
      ...['x-forwarded-for', 'x-forwarded-host', REGION_HEADER],
    ].map((name) => name.toLowerCase()),
  ),
];

// One route outside the table serves the page at all of these.
const PAGES = ['/', '/NAME', '/NAME/vod/ID', '/NAME/clip/CLIP', '/embed/NAME', '/category/WORD'];

// The other routes outside the table that need no cluster secret: right, method, path, takes.
const UNLISTED = [
  ['anyone', 'POST', '/.well-known/weir-join', '(bytes)'],
  ['anyone', 'GET', '/.well-known/acme-challenge/TOKEN', ''],
  ['anyone', 'GET', '/.well-known/weir-domain', 'token?'],
  ['anyone', 'GET', '/api/relay/steer', 'channel, viewer'],
  ['anyone', 'GET', '/api/relay/name', ''],
  ['relay', 'POST', '/api/relay/rights', '(bytes) channel'],
  ['relay', 'GET', '/api/relay/progress', 'channel'],
  ['relay', 'POST', '/api/relay/playback', '(bytes) channel'],
  ...['control', 'commands', 'rooms'].map((link) => ['relay', 'GET', `/api/relay/${link}`, '']),
];

function routeOf(right, method, path, takes, settings) {
  const file = /^\((.*?)\)/.exec(takes)?.[1];
  const listed = takes.replace(/^\(.*?\)/, '').match(/\w+\??/g) ?? [];
  const words = settings[takes]?.map(({ name }) => `${name}?`) ?? listed;
  return {
    name: `${method} ${path}`,
    right,
    method,
    path,
    file,
    parts: path.match(/[A-Z]+/g) ?? [],
    place: method === 'GET' || file ? 'query' : 'body',
    members: words.map((word) => word.replace('?', '')),
    required: words.filter((word) => !word.endsWith('?')),
  };
}

/** `settings` has the fields for which the table has one word, such as SETTING?. */
export function readRoutes(settings) {
  const routes = [];
  let right;
  for (const line of execFileSync(weir, ['node', '--help-api']).toString().split('\n')) {
    right = /^\| (\w+).* \| takes \|/.exec(line)?.[1] ?? right;
    if (!line.startsWith('| `')) continue;
    const [, method, path, takes = ''] = /^\| `(\w+) (\S+)` \| (?:`(.*?)`)? \|/.exec(line);
    routes.push(routeOf(right, method, path, takes, settings));
  }
  assert.ok(routes.length > 200, 'the table has another format');
  const pages = PAGES.map((path) => ['anyone', 'GET', path, 'ticket?, t?']);
  return [...routes, ...[...pages, ...UNLISTED].map((row) => routeOf(...row, {}))];
}
