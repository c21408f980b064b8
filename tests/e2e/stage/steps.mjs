// Brings people onto a stage. They use the real pages, but the host admits them through the API.
// Benchmarks use this too.
import { until } from '../lib/cluster.mjs';
import { logInAs } from '../lib/site.mjs';
import { button, shows } from '../studio/controls.mjs';
import { stageOf } from './observer.mjs';
import { joinByLink, openCamera, openStage } from './pages.mjs';
import { linkAt } from './people.mjs';

export const askStage = (owner, method, path, body) =>
  owner.must(method, `/api/channels/${owner.name}/stage${path}`, body);

export const setState = (owner, id, state) =>
  askStage(owner, 'PATCH', `/speakers/${id}`, { state });

/** The page has the script `observe`. The smallest quality of the mix saves CPU time. */
export async function beginHosting(page, node, owner) {
  await logInAs(page.context(), owner, node);
  await page.addInitScript(() => localStorage.setItem('weir.studio.lines', '360'));
  await page.goto(`${node.http}/-/go-live/${owner.name}`);
  await openCamera(page);
  await openStage(page);
  await until('the open stage', () => stageOf(page));
}

export async function startBroadcast(page) {
  await button(page, 'Start the broadcast').click();
  await shows(page, 'On air');
}

/** The URL of a new link, at that node. */
export async function newLink(owner, node) {
  const { url } = await askStage(owner, 'POST', '/links', {});
  return linkAt(node, url);
}

/** Returns the id of the speaker, who then waits. */
export async function knock(page, link, name) {
  await joinByLink(page, link, name);
  return (await until(`${name} waits`, () => stageOf(page))).you;
}

export async function joinOnAir(page, node, owner, name) {
  const id = await knock(page, await newLink(owner, node), name);
  await setState(owner, id, 'backstage');
  await setState(owner, id, 'on_air');
  return id;
}

export function roomOf(cluster) {
  return until('one room', async () => {
    const running = cluster.nodes.filter((node) => !node.ended);
    const counts = await Promise.all(running.map((node) => node.metric('weir_stage_rooms')));
    const homes = running.filter((_, i) => counts[i] > 0);
    return homes.length === 1 && homes[0];
  });
}
