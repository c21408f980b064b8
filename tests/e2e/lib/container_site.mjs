// Uses a site in containers from outside, through its published ports.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { until } from './cluster.mjs';
import { publish } from './stream.mjs';

const run = promisify(execFile);
const LIMIT_MS = 180_000;

export const LINK = /first_operator_link url=(\S+)/;
export const PASSWORD = 'three horses in a container';

/** A small picture that still gets the default quality 360p. */
export const encode = (url) => publish(url, undefined, 'testsrc2=size=480x480:rate=15');

export async function getJson(url) {
  return (await fetch(url)).json();
}

export function ready(site) {
  return until(`${site}/readyz`, async () => (await fetch(`${site}/readyz`)).ok, LIMIT_MS, 500);
}

/** Sends a request like a browser with the page of `site`. */
export function post(site, path, body, cookie = '') {
  const headers = { origin: site, cookie };
  return fetch(site + path, { method: 'POST', headers, body: JSON.stringify(body) });
}

/** Does what the page of the first operator's link does. Resolves with the new stream key. */
export async function setUp(site, link, name) {
  const account = { name, password: PASSWORD, setup_code: new URL(link).hash.slice(1) };
  const signedUp = await post(site, '/api/signup', account);
  assert.ok(signedUp.ok, await signedUp.text());
  const [cookie] = signedUp.headers.get('set-cookie').split(';');
  const created = await post(site, '/api/channels', {}, cookie);
  assert.ok(created.ok, await created.text());
  const answer = await post(site, `/api/channels/${name}/key`, {}, cookie);
  return { ...(await answer.json()), cookie };
}

/** Waits until ffprobe decodes pictures of the transcoded quality. */
export async function plays(site, channel) {
  const url = `${site}/hls/${channel}/360p.m3u8`;
  const hasSegment = async () => (await (await fetch(url)).text()).includes('#EXTINF');
  await until(`a segment in ${url}`, hasSegment, LIMIT_MS, 500);
  const options = '-v error -select_streams v -read_intervals %+#5 -show_entries frame=height';
  const { stdout } = await run('ffprobe', [...options.split(' '), '-of', 'json', url]);
  assert.equal(JSON.parse(stdout).frames[0].height, 360);
}
