// A talk and its broadcast outlast the death of each node that they depend on.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import {
  assertEachPictureOnce,
  endBroadcast,
  launchWithDevices,
  numberPictures,
  smallDevices,
  storesMore,
} from '../studio/studio.mjs';
import { allTalk, forwarderOf, gatewayOf, observe, pairsOf } from './observer.mjs';
import { CONFIG, streamer } from './people.mjs';
import { askStage, beginHosting, joinOnAir, roomOf, startBroadcast } from './steps.mjs';

async function newPage(t, browser, scripts) {
  const context = await browser.newContext({ permissions: ['camera', 'microphone'] });
  const errors = [];
  t.after(() => assert.deepEqual(errors, []));
  for (const script of [observe, smallDevices, ...scripts]) await context.addInitScript(script);
  const page = await context.newPage();
  return page.on('pageerror', (e) => errors.push(e.message)).on('dialog', (d) => d.accept());
}

/** Old pairs can work for a few more seconds, so only new ones show that the talk has resumed. */
async function killAndResume(cluster, victim, pages) {
  const { id: before } = await until('a pair', async () => (await pairsOf(pages[0]))[0]);
  await victim.kill();
  await until('a new pair', async () => (await pairsOf(pages[0])).some(({ id }) => id !== before));
  await allTalk(pages);
  const survivor = cluster.nodes.find((node) => node !== victim);
  await storesMore(survivor, 'mara', 2);
  victim.start();
  await cluster.settled();
  await allTalk(pages);
}

/** While all nodes run, a channel's room always opens at the same one. */
async function findRoom(t, browser, cluster, owner) {
  const page = await newPage(t, browser, []);
  await beginHosting(page, cluster.nodes[0], owner);
  const room = await roomOf(cluster);
  await page.context().close();
  await askStage(owner, 'PATCH', '', { open: false });
  return room;
}

test('the talk resumes after kill -9 of a node, and the broadcast loses no frame', async (t) => {
  const cluster = await Cluster.start(CONFIG, undefined, 3, { whip: true });
  const browser = await launchWithDevices();
  t.after(async () => {
    await browser.close();
    await cluster.stop();
  });
  const owner = await streamer(cluster, 'mara');
  const home = await findRoom(t, browser, cluster, owner);
  const [first, second] = cluster.nodes.filter((node) => node !== home);
  const pages = [await newPage(t, browser, [numberPictures]), await newPage(t, browser, [])];
  const [host, speaker] = pages;
  const uploads = [];
  host.on('websocket', (s) => s.url().includes('/api/publish') && uploads.push(s.url()));
  await beginHosting(host, first, owner);
  await joinOnAir(speaker, second, owner, 'Noor');
  await allTalk(pages);
  await startBroadcast(host);
  await storesMore(first, 'mara', 1);

  await t.test("the node that has the host's socket and broadcast", async () => {
    const before = uploads.length;
    await killAndResume(cluster, await gatewayOf(host, cluster), pages);
    assert.ok(uploads.length > before, 'the broadcast has not moved');
  });

  await t.test('the node of the room and of the forwarder', async () => {
    const room = await roomOf(cluster);
    assert.equal((await forwarderOf(host, cluster)).name, room.name);
    await killAndResume(cluster, room, pages);
  });

  const url = await endBroadcast(host, first, 'mara');
  assert.equal((await first.json('/api/channels/mara/broadcasts')).broadcasts.length, 1);
  await assertEachPictureOnce(t, host, url);
});
