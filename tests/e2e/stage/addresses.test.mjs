// No participant learns another's IP address. Each has a machine, which could reach the others.
// A port that a firewall closes to these machines is named.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Network, ROUTER_ADDRESS } from '../lib/faults/network.mjs';
import { FAKE_DEVICES, smallDevices } from '../studio/studio.mjs';
import { addVisitor, blockPort, blockUdp, launchOn, startOnRouter } from './machines.mjs';
import { allTalk, observe, pairsOf } from './observer.mjs';
import { capture, reveals } from './packets.mjs';
import { CONFIG, streamer } from './people.mjs';
import { beginHosting, joinOnAir, knock, newLink, setState } from './steps.mjs';

let network, cluster;
const people = {};

before(async () => {
  network = new Network();
  cluster = await startOnRouter(CONFIG, 1);
  for (const name of ['host', 'office', 'curious']) {
    const machine = addVisitor(network, cluster, name);
    people[name] = { name, machine, browser: await launchOn(machine, FAKE_DEVICES) };
  }
  blockUdp(people.office.machine);
});
after(async () => {
  for (const { browser } of Object.values(people)) await browser.close();
  await cluster?.stop();
  network?.remove();
});

async function openPage(t, { browser }) {
  const context = await browser.newContext({ permissions: ['camera', 'microphone'] });
  t.after(() => context.close());
  for (const script of [observe, smallDevices]) await context.addInitScript(script);
  return context.newPage();
}

async function arrive(t, person) {
  return { ...person, page: await openPage(t, person), endCapture: await capture(person.machine) };
}

/** Runs in the page. All that its connections tell a script about the other side. */
async function readConnections() {
  const read = async (connection) => ({
    description: connection.remoteDescription?.sdp,
    statistics: [...(await connection.getStats()).values()],
  });
  const open = window.observed.connections.filter((one) => one.connectionState !== 'closed');
  return JSON.stringify(await Promise.all(open.map(read)));
}

async function findingsOf({ page, endCapture }) {
  return {
    messages: (await page.evaluate('observed.messages')).join('\n'),
    connections: await page.evaluate(readConnections),
    packets: await endCapture(),
  };
}

/** The kinds of findings that have the address. */
function placesOf(address, { messages, connections, packets }) {
  const has = {
    messages: messages.includes(address),
    connections: connections.includes(address),
    packets: packets.some((packet) => reveals(packet, address)),
  };
  return Object.keys(has).filter((place) => has[place]);
}

/** Lets all talk. Returns lines such as "host has curious in messages". */
async function findLeaks(present) {
  await allTalk(present.map(({ page }) => page));
  const leaks = [];
  for (const person of present) {
    const findings = await findingsOf(person);
    // The search works: it finds the node everywhere, and the own address in the node's STUN.
    assert.deepEqual(placesOf(ROUTER_ADDRESS, findings), ['messages', 'connections', 'packets']);
    assert.ok(placesOf(person.machine.address, findings).includes('packets'));
    for (const other of present.filter((one) => one !== person)) {
      const places = placesOf(other.machine.address, findings);
      leaks.push(...places.map((place) => `${person.name} has ${other.name} in ${place}`));
    }
  }
  return leaks;
}

const protocolsOf = async ({ page }) => (await pairsOf(page)).map(({ remote }) => remote.protocol);

test('three people talk, one without UDP, and none receives the address of another', async (t) => {
  const [node] = cluster.nodes;
  const owner = await streamer(cluster, 'mara');
  const present = await Promise.all(Object.values(people).map((person) => arrive(t, person)));
  const [host, office, curious] = present;
  await beginHosting(host.page, node, owner);
  for (const { page, name } of [office, curious]) await joinOnAir(page, node, owner, name);
  assert.deepEqual(await findLeaks(present), []);
  assert.deepEqual(await protocolsOf(office), ['tcp', 'tcp']);
  assert.deepEqual(await protocolsOf(host), ['udp', 'udp']);
});

/** Runs in the page. A browser that took these lines would send its checks to that address. */
function offerOwnAddress(address) {
  const { send } = WebSocket.prototype;
  const lines = [
    `c=IN IP4 ${address}`,
    `a=rtcp:4000 IN IP4 ${address}`,
    `a=candidate:7 1 udp 2147483647 ${address} 4000 typ host`,
    `a=candidate:8 1 tcp 2147483646 ${address} 4000 typ host tcptype passive`,
  ];
  WebSocket.prototype.send = function (data) {
    if (!String(data).includes('"description"')) return send.call(this, data);
    const message = JSON.parse(data);
    message.sdp = message.sdp.replace(/^c=.*$/gm, lines.join('\r\n'));
    return send.call(this, JSON.stringify(message));
  };
}

test('no browser contacts the candidate of a modified page', async (t) => {
  const [node] = cluster.nodes;
  const owner = await streamer(cluster, 'rita');
  const present = await Promise.all(Object.values(people).map((person) => arrive(t, person)));
  const [host, office, curious] = present;
  await curious.page.addInitScript(offerOwnAddress, curious.machine.address);
  await beginHosting(host.page, node, owner);
  // It comes between the others, so it makes one offer and one answer.
  for (const { page, name } of [curious, office]) await joinOnAir(page, node, owner, name);
  // The node does not read descriptions, so the others get what that page says about itself.
  assert.deepEqual(await findLeaks(present), [
    'host has curious in messages',
    'office has curious in messages',
  ]);
});

/** Runs in the page. Playwright's own waits look too seldom for a measurement. */
function noteWhenShown(text) {
  const look = () => {
    if (document.body.textContent.includes(text)) window.shownMs ??= Date.now();
  };
  new MutationObserver(look).observe(document.body, { subtree: true, childList: true });
}

/** Admits a speaker while the port is closed to some, and waits for each one's message. */
async function namesClosedPort(t, channel, blocked, messages) {
  const [node] = cluster.nodes;
  const owner = await streamer(cluster, channel);
  const machines = { host: people.host, speaker: people.curious };
  for (const who of blocked) t.after(blockPort(machines[who].machine, node.ports.rtmps));
  const pages = { host: await openPage(t, machines.host) };
  pages.speaker = await openPage(t, machines.speaker);
  await beginHosting(pages.host, node, owner);
  const id = await knock(pages.speaker, await newLink(owner, node), 'Ana');
  for (const [who, page] of Object.entries(pages))
    await page.evaluate(noteWhenShown, messages[who]);
  const admittedMs = Date.now();
  await setState(owner, id, 'backstage');
  for (const [who, page] of Object.entries(pages)) {
    await page.getByRole('alert').getByText(messages[who]).waitFor();
    const afterMs = (await page.evaluate('shownMs')) - admittedMs;
    t.diagnostic(`the ${who} reads of the port ${afterMs} ms after the admission`);
  }
}

const closedPortMessage = () =>
  `Port ${cluster.nodes[0].ports.rtmps} of ${ROUTER_ADDRESS} does not answer`;

test('a port that the firewall closes to all is named to the host and the speaker', (t) =>
  namesClosedPort(t, 'omar', ['host', 'speaker'], {
    host: closedPortMessage(),
    speaker: closedPortMessage(),
  }));

test('a port that the firewall closes only to the speaker is named to both', (t) =>
  namesClosedPort(t, 'ines', ['speaker'], {
    host: `may block port ${cluster.nodes[0].ports.rtmps}.`,
    speaker: closedPortMessage(),
  }));
