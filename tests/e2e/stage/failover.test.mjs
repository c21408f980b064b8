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
import { beginHosting, joinOnAir, roomOf, startBroadcast } from './steps.mjs';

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
  const [{ id: before }] = await pairsOf(pages[0]);
  await victim.kill();
  await until('a new pair', async () => (await pairsOf(pages[0])).some(({ id }) => id !== before));
  await allTalk(pages);
  const survivor = cluster.nodes.find((node) => node !== victim);
  await storesMore(survivor, 'mara', 2);
  victim.start();
  await cluster.settled();
  await allTalk(pages);
}

test('the talk resumes after kill -9 of a node, and the broadcast loses no frame', async (t) => {
  const cluster = await Cluster.start(CONFIG, undefined, 3, { whip: true });
  const browser = await launchWithDevices();
  t.after(async () => {
    await browser.close();
    await cluster.stop();
  });
  const [first, second] = cluster.nodes;
  const owner = await streamer(cluster, 'mara');
  const pages = [await newPage(t, browser, [numberPictures]), await newPage(t, browser, [])];
  const [host, speaker] = pages;
  await beginHosting(host, first, owner);
  await joinOnAir(speaker, second, owner, 'Noor');
  await allTalk(pages);
  await startBroadcast(host);
  await storesMore(first, 'mara', 1);

  await t.test('the node of the room and of the forwarder', async () => {
    const room = await roomOf(cluster);
    assert.equal((await forwarderOf(host, cluster)).name, room.name);
    await killAndResume(cluster, room, pages);
  });

  await t.test('a node that only passes a socket on to the room', async () => {
    const room = await roomOf(cluster);
    const gateways = await Promise.all(pages.map((page) => gatewayOf(page, cluster)));
    const gateway = gateways.find((node) => node !== room);
    assert.ok(gateway, 'both pages are connected to the node of the room');
    await killAndResume(cluster, gateway, pages);
  });

  const url = await endBroadcast(host, first, 'mara');
  assert.equal((await first.json('/api/channels/mara/broadcasts')).broadcasts.length, 1);
  await assertEachPictureOnce(t, host, url);
});
