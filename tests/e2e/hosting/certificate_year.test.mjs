// A year of a site. Before and after each run of a timer, every node serves a valid certificate.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTiming } from '../lib/time/timing.mjs';
import { CertifiedSite, NAME, must, served } from './certified_site.mjs';

setTiming({ CERTIFICATE_CHECK: 200 });

const OWN = 'n3.example.org';
const NEXT = 'tv.example.net';
const STEP_DAYS = 2;
const RELEASED_TIMER = ['https', NAME, '--keep-names'];

let site, ca, first, front, named, third;

/** Machines and both kinds of timers take turns. Runs may fail only with `excuse`. */
async function liveUntil(day, orders, excuse) {
  const before = ca.issued;
  for (let turn = 0; site.day < day; turn++) {
    const machines = [...site.running];
    const words = turn % 3 === 2 ? RELEASED_TIMER : ['https'];
    site.day += STEP_DAYS;
    await site.assertValid();
    const { code, err } = await site.run(machines[turn % machines.length], ...words);
    assert.ok(code === 0 || excuse?.test(err), `day ${site.day}: ${err}`);
    await site.assertValid();
  }
  assert.equal(ca.issued - before, orders, `orders until day ${day}`);
}

const CHAPTERS = {
  async 'the site is founded with a binding that works once, and grows'() {
    const file = join(first.dir, 'binding');
    ca.bindings = { customer: randomBytes(32).toString('base64url') };
    writeFileSync(file, `\ufeff${ca.bindings.customer}\r\n`);
    await site.init('--eab-kid', 'customer', '--eab-key-file', file);
    ca.bindings = {};
    front = await site.join(await site.invite(first), '--front');
    named = await site.join(await site.invite(first), '--public', OWN);
    site.dns.set(OWN, named);
    const outdated = await site.invite(first);
    await liveUntil(2, 1);
    assert.deepEqual(site.certified, [NAME, OWN]);
    third = await site.join(outdated);
    await site.awaitNewest(third);
  },

  async 'an instance answers the challenge too'() {
    const instance = { config: first.config, ports: { http: 20_012, https: 20_015 } };
    const node = await site.start(instance, '--instance', '1');
    await liveUntil(70, 1);
    await site.awaitNewest(instance);
    const { out } = await front.cli(['cluster', 'keys', '--json']);
    assert.equal(JSON.parse(out).nodes.length, 5);
    for (const step of ['drain', 'remove']) {
      await must(first.cli(['cluster', step, 'n1-1', '--wait']));
    }
    site.running.delete(instance);
    node.kill();
  },

  async 'after a revocation, all timers together order one certificate with a new key'() {
    const [revoked, { publicKey }] = [ca.certificates.at(-1), await served(front)];
    ca.revoke();
    await Promise.all([...site.running].map((machine) => must(site.run(machine, 'https'))));
    assert.equal(ca.certificates.at(-2), revoked);
    assert.equal(ca.certificates.at(-1).replaces, revoked.id);
    assert.ok(!(await served(front)).publicKey.equals(publicKey));
  },

  async 'the authority is down when the certificate is due'() {
    await liveUntil(126, 0);
    ca.isDown = true;
    await liveUntil(138, 0, /can't reach the authority/);
    ca.isDown = false;
    await liveUntil(140, 1);
    assert.deepEqual(site.certified, [NAME, OWN]);
  },

  async 'the first node is dead until its certificate has expired, and copies the new one'() {
    await liveUntil(190, 0);
    await site.stop(first);
    await liveUntil(236, 1, /not all nodes are up/);
    await site.start(first);
    await site.awaitNewest(first);
  },

  async 'the first node leaves for good'() {
    await must(third.cli(['cluster', 'drain', 'n1', '--shrink', '--wait']));
    await must(third.cli(['cluster', 'remove', 'n1', '--wait']));
    await site.stop(first);
    await liveUntil(270, 1);
  },

  async 'the site gets a new name, and the old one leaves the DNS'() {
    site.dns.set(NEXT, front);
    await must(site.run(front, 'https', '--add', NEXT));
    for (const machine of [...site.running]) {
      await site.stop(machine);
      writeFileSync(machine.config, machine.read('weir.conf').replaceAll(NAME, NEXT));
      await site.start(machine);
      await liveUntil(site.day + STEP_DAYS, 0);
    }
    site.name = NEXT;
    await liveUntil(300, 0);
  },

  async 'a node leaves with its name'() {
    await must(third.cli(['cluster', 'drain', 'n3', '--shrink', '--wait']));
    await must(third.cli(['cluster', 'remove', 'n3', '--wait']));
    await site.stop(named);
    site.dns.delete(OWN);
    await liveUntil(342, 1);
    assert.deepEqual(site.certified, [NEXT]);
  },

  async 'certificates of six days are renewed with ARI, and without'() {
    await must(site.run(third, 'https', '--profile', 'shortlived'));
    await liveUntil(354, 3);
    ca.hasAri = false;
    await liveUntil(366, 3);
  },
};

test('a year', async (t) => {
  site = await CertifiedSite.create(t);
  ({ ca, first } = site);
  for (const [name, chapter] of Object.entries(CHAPTERS)) {
    let hasPassed = false;
    await t.test(name, async () => {
      await chapter();
      hasPassed = true;
    });
    if (!hasPassed) return;
  }
  assert.equal(new Set(ca.certificates.map(({ account }) => account)).size, 1);
});
