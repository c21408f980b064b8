// Two nodes behind 1:1 NAT share the site's name. Encoders are behind NAT too. Needs root.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { Child } from '../lib/child.mjs';
import { until } from '../lib/cluster.mjs';
import { closeWhipLibrary, postOffer, sendFromPage, WhipSender } from '../lib/whip/senders.mjs';
import { launchWithDevices } from '../studio/controls.mjs';
import { RoutedMachines, settings, shell } from './routed_machines.mjs';

const NAME = 'live.example.org';
const SITE = `http://${NAME}:8080`;
const PROXY = '203.0.113.80';
let machines, first, second, browser, offer;
let offers = 0;

const outer = (machine) => `203.0.113.${machine.number}`;
const whipAt = (host) => `http://${host}:8080/whip`;
const invitation = async () =>
  (await first.cli('cluster', 'invite')).out.trim().split(' ').slice(2);

function putBehindNat(machine) {
  shell(`ip route add ${outer(machine)} via ${machine.address}`);
  for (const chain of ['PREROUTING', 'OUTPUT']) {
    shell(`iptables -t nat -A ${chain} -d ${outer(machine)} -j DNAT --to ${machine.address}`);
  }
  return machine;
}

/** Until the end of the test. */
function drop(t, rule) {
  shell(`iptables -A ${rule} -j DROP`);
  t.after(() => shell(`iptables -D ${rule} -j DROP`));
}

async function candidatesAt(host, headers = { 'X-Forwarded-For': '198.51.100.9' }) {
  const key = await first.channel(`offer${offers++}`);
  const response = await postOffer(whipAt(host), key, offer, headers);
  const answer = await response.text();
  assert.equal(response.status, 201, answer);
  await fetch(new URL(response.headers.get('Location'), response.url), { method: 'DELETE' });
  return [...answer.matchAll(/udp \d+ (\S+) 1945 typ host/g)].map(([, host]) => host);
}

async function doctor(machine) {
  const child = machine.spawn('doctor', 'ports');
  await child.ended;
  return /.*WHIP[^]*/.exec(child.out)[0].replace(/\s+/g, ' ');
}

/** Returns the address to which Chromium sends. */
async function streamsFromChromium(name, host) {
  const page = await browser.newPage();
  await page.goto(`http://${host}:8080/healthz`);
  const sender = await sendFromPage(page, whipAt(host), await first.channel(name));
  await first.plays(name);
  const address = await page.evaluate(() => {
    const { iceTransport } = window.whip.peer.getSenders()[0].transport;
    return iceTransport.getSelectedCandidatePair().remote.address;
  });
  assert.equal(await sender.stop(), 200);
  await page.close();
  return address.replace(/[[\]]/g, '');
}

async function onTerminal(machine, words, answers) {
  const command = machine.command(...words, '--no-start').join(' ');
  const child = new Child('script', ['-qec', command, '/dev/null'], { stdio: 'pipe' });
  for (const [i, answer] of answers.entries()) {
    await until('the question', () => child.out.split('Public address: ').length > i + 1);
    child.stdin.write(`${answer}\n`);
  }
  assert.equal((await child.ended).code, 0, child.out);
  return child.out;
}

describe('WHIP behind NAT', () => {
  const behindProxy = ['init', '--url', NAME, '--proxy', '10.66.0.1'];
  let unattended;

  before(async () => {
    machines = new RoutedMachines();
    [first, second] = [putBehindNat(machines.add()), putBehindNat(machines.add())];
    shell('iptables -t nat -A POSTROUTING -m conntrack --ctstate DNAT -j SNAT --to 198.51.100.9');
    // Chromium uses only the interfaces of default routes. These lead nowhere.
    shell('ip route add default via 10.66.1.250; ip route add default via 2001:db8:1::250');
    unattended = onTerminal(machines.add(), behindProxy, []);
    machines.resolve({ [NAME]: [outer(first)] });
    await first.cli('init', '--no-start', '--url', SITE, ...settings());
    await first.start();
    await first.serves('/readyz');
    const { out, err } = await second.cli('join', '--no-start', ...(await invitation()));
    assert.match(err, /private address.*whip\.public = ADDRESS:1945.*--whip-host/);
    await second.start();
    await second.serves('/healthz');
    await first.cli(...out.trim().split(' ').slice(1));
    await second.serves('/readyz');
    const sender = new WhipSender();
    ({ offer } = sender);
    sender.close();
    browser = await launchWithDevices();
  });
  after(async () => {
    await browser?.close();
    await machines?.remove();
    closeWhipLibrary();
  });

  it('the doctor warns of a node that has no address of the site', async () => {
    assert.match(await doctor(second), /warning.*private address 10\.66\.2\.2:1945/i);
  });

  it('each node names its own addresses of the site, in the order for the encoder', async () => {
    machines.resolve({
      [NAME]: [PROXY, ...[second, first].flatMap((m) => [m.address6, outer(m)])],
    });
    await until('the new addresses', async () => /^ ?good/.test(await doctor(second)));
    assert.deepEqual(await candidatesAt(outer(first)), [outer(first), first.address6]);
    assert.deepEqual(await candidatesAt(outer(second)), [
      outer(second),
      second.address6,
      second.address,
    ]);
    assert.deepEqual(await candidatesAt(`[${first.address6}]`), [first.address6, outer(first)]);
    const inLan = await candidatesAt(first.address, {});
    assert.equal(inLan[0], first.address);
    assert.match(await doctor(first), /good.* to 203\.0\.113\.1:1945, \[2001:db8:1::2\]:1945;/);
  });

  it('Chromium streams over IPv6', async (t) => {
    drop(t, 'OUTPUT -p udp');
    drop(t, 'OUTPUT -p tcp --dport 1945');
    assert.equal(await streamsFromChromium('over6', `[${first.address6}]`), first.address6);
  });

  it('Chromium streams when several candidates work', async () => {
    await streamsFromChromium('several', first.address);
  });

  it('Chromium streams through NAT that does not return packets to their sender', async (t) => {
    machines.resolve({ [NAME]: [outer(first), outer(second)] });
    drop(t, 'OUTPUT -p udp -m conntrack ! --ctstate DNAT');
    drop(t, 'OUTPUT -p tcp --dport 1945');
    drop(t, `FORWARD -p udp -s ${second.address} -d ${second.address}`);
    assert.match(await doctor(second), /warning.*does not reach itself at 203\.0\.113\.2:1945/i);
    assert.deepEqual(await candidatesAt(outer(second)), [outer(second), second.address]);
    assert.equal(await streamsFromChromium('natted', outer(second)), outer(second));
  });

  it('a node whose floating address is at another node passes offers on', async () => {
    second.run('echo 1 >/proc/sys/net/ipv4/ip_nonlocal_bind');
    await second.start({ WEIR_WHIP_PUBLIC: `${outer(first)}:1945` });
    await second.serves('/readyz');
    assert.match(await doctor(second), /problem.*another node replies at 203\.0\.113\.1:1945/i);
    assert.equal(await streamsFromChromium('passed', outer(second)), outer(first));
    second.run(`ip address add ${outer(first)}/32 dev eth0`);
    assert.match(await doctor(second), /^ ?good/);
  });

  it('init and join take the address from a flag or a terminal, or go on without', async () => {
    const [flagged, asked] = [machines.add(), machines.add()];
    const out = await onTerminal(flagged, [...behindProxy, '--whip-host', '2001:DB8::7'], []);
    assert.doesNotMatch(out, /private address/);
    assert.match(flagged.configText(), / whip=\[2001:db8::7\]:1945/);
    await onTerminal(asked, ['join', ...(await invitation())], ['no', ' N3.example.org. ']);
    assert.match(asked.configText(), / whip=n3\.example\.org:1945/);
    assert.match(await unattended, /Public address: [^]*--whip-host/);
  });
});
