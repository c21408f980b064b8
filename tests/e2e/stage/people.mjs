// Opens pages for the people of a test's stage, with the devices of signals.mjs.
import { openAs } from '../lib/browser.mjs';
import { join, logInAs } from '../lib/site.mjs';
import { CONFIG as STUDIO_CONFIG } from '../studio/studio.mjs';
import { fakeDevices, PEOPLE } from './signals.mjs';

export const CONFIG = `${STUDIO_CONFIG}accounts.signup = open\n`;

/** An account with a channel of its name. */
export async function streamer(cluster, name) {
  const person = await join(cluster, name);
  await person.must('POST', '/api/channels', {});
  return person;
}

/** An empty page with the devices of PEOPLE[who]. `options` go to its context. */
export async function pageOf(t, site, who, { account, at = 0, ...options } = {}) {
  const node = site.cluster.nodes[at];
  const page = await openAs(t, site.browser, node, undefined, '/healthz', options);
  await page.context().grantPermissions(['camera', 'microphone']); // else WebRTC needs a route
  await page.addInitScript(fakeDevices, PEOPLE[who]);
  if (account) await logInAs(page.context(), account, node);
  return page;
}

/** A new streamer's page at Go live. */
export async function hostOf(t, site, name, options) {
  const owner = await streamer(site.cluster, name);
  const host = await pageOf(t, site, 'host', { account: owner, ...options });
  await host.goto(`${site.cluster.nodes[0].http}/-/go-live/${name}`);
  return { host, owner };
}

/** The same link at another node. */
export function linkAt(node, url) {
  const { pathname, hash } = new URL(url);
  return node.http + pathname + hash;
}
