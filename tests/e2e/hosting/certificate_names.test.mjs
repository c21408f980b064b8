// The certificate manager when names fail, and what it leaves alone.
import assert from 'node:assert/strict';
import { appendFileSync, existsSync, mkdirSync, rmdirSync, writeFileSync } from 'node:fs';
import { request } from 'node:https';
import { join } from 'node:path';
import { test } from 'node:test';
import { problem } from '../lib/authority.mjs';
import { setTiming } from '../lib/time/timing.mjs';
import { CertifiedSite, NAME, must, served } from './certified_site.mjs';

setTiming({ CERTIFICATE_CHECK: 200 });

const EXTRAS = ['a', 'b', 'c', 'd'].map((label) => `${label}.example.org`);
const [A, B, C, D] = EXTRAS;

let site, ca, node;
const https = (...words) => site.run(node, 'https', ...words);
const doctor = async () => (await site.run(node, 'doctor', 'certificates')).out;
const orders = () => ca.requests.filter(({ route }) => route === 'newOrder').length;

/** As the timer of an older version on another machine does. Resolves with the status. */
function offer(pair) {
  const [cert, key, root] = ['n1.pem', 'n1.key', 'ca.pem'].map((name) => node.read(`tls/${name}`));
  const headers = { 'x-weir-secret': /^cluster.secret = (.*)/m.exec(node.read('weir.conf'))[1] };
  const url = `https://127.0.0.1:${node.ports.internal}/internal/https/certificate`;
  return new Promise((done, fail) => {
    request(url, { method: 'POST', cert, key, ca: root, headers, agent: false })
      .on('response', (response) => done(response.resume().statusCode))
      .on('error', fail)
      .end(JSON.stringify(pair));
  });
}

async function restart() {
  await site.stop(node);
  await site.start(node);
}

const STEPS = {
  async 'the timer keeps the authority of a failed first order, and the doctor misses it'() {
    ca.rejected = [NAME];
    assert.match(await site.init('--profile', 'classic'), /forbidden by policy/);
    assert.match(await doctor(), /^warning .*no timer/m);
    ca.rejected = [];
    await must(https());
    await site.assertValid();
    assert.equal(ca.certificates[0].profile, 'classic');
    assert.doesNotMatch(await doctor(), /^(warning|problem) /m);
    site.day += 2;
    assert.match(await doctor(), /^warning .*no timer .* 4\d hours/m);
  },

  async 'a mistyped name or authority changes nothing'() {
    const { code, err } = await https('--add', A);
    assert.equal(code, 1);
    assert.match(err, /a.example.org: .*NXDOMAIN/);
    assert.doesNotMatch(err, /Port 80/);
    assert.equal((await https('--acme', `${ca.url}/mistyped`)).code, 1);
    assert.equal(await must(https()), `${NAME}: present certificate, used by 1 of 1 nodes\n`);
  },

  async 'names that fail at the order, the challenge and the end block no other'() {
    for (const name of EXTRAS) site.dns.set(name, node);
    await must(https(...EXTRAS));
    await must(https(NAME));
    Object.assign(ca, { rejected: [A], forbidden: [C] });
    site.dns.delete(B);
    site.day += 65;
    const printed = await must(https());
    assert.deepEqual(site.certified, [D, NAME]);
    assert.match(printed, /a.example.org is left out: .*policy/);
    assert.match(printed, /b.example.org is left out: .*NXDOMAIN/);
    assert.match(await doctor(), new RegExp(`^warning .*${A}, ${B}, ${C}`, 'm'));
  },

  async 'they are retried after pauses, without further certificates'() {
    const { issued } = ca;
    for (let i = 0; i < 2; i++) await must(https());
    const before = orders();
    assert.equal(JSON.parse((await https('--json')).out).failed.length, 3);
    assert.deepEqual([orders(), ca.issued], [before, issued]);
    Object.assign(ca, { rejected: [], forbidden: [] });
    site.day += 0.25;
    assert.doesNotMatch(await must(https('--remove', B)), /Warning/);
    assert.deepEqual(site.certified, [A, C, D, NAME]);
  },

  async 'a bad name is found although the authority blames none'() {
    const { newOrder } = ca;
    ca.newOrder = (call) =>
      call.payload.identifiers.some(({ value }) => value === A)
        ? problem(403, 'unauthorized', 'not in your contract')
        : newOrder.call(ca, call);
    site.day += 65;
    assert.equal((await https()).code, 1);
    for (let i = 0; i < 4; i++) await must(https());
    assert.deepEqual(site.certified, [C, D, NAME]);
    const removal = await https('--remove', A);
    assert.equal(removal.code, 0);
    assert.ok(removal.err.includes(`${A} is left out of later orders.`), removal.err);
  },

  async "neither the command nor a node gives up the site's name"() {
    const { issued } = ca;
    ca.rejected = [NAME];
    assert.equal((await https(C, '--force')).code, 1);
    ca.rejected = [];
    assert.equal(ca.issued, issued);
    assert.equal(await offer({ cert: node.read('tls/n1.pem'), key: node.read('tls/n1.key') }), 409);
    assert.equal(await offer({ cert: 'no', key: 'pair' }), 400);
    await site.assertValid();
  },

  async 'a node starts after it has stored a new key, but not its certificate'() {
    const obstacle = join(node.dir, 'data/https/cert.pem.new');
    mkdirSync(obstacle);
    assert.match((await https('--force')).err, /a node has not accepted/);
    rmdirSync(obstacle);
    await restart();
    await site.awaitNewest(node);
    assert.match(await must(https()), /present certificate/);
    assert.ok(!existsSync(join(node.dir, 'data/https/next.pem')));
  },

  async 'a restored site renews with its account, names and profile'() {
    const [key, target] = ['key', 'backup'].map((name) => join(node.dir, name));
    await must(node.cli(['backup', 'keygen', key]));
    await must(node.cli(['backup', 'run', target, '--once']));
    await site.stop(node);
    node = Object.assign(await site.machine(), { ports: node.ports });
    site.running.add(node);
    await must(node.cli(['restore', target, '--key', key, '--host', '127.0.0.1']));
    site.day += 65;
    assert.match(await must(https()), /new certificate/);
    const { account, profile } = ca.certificates.at(-1);
    assert.deepEqual([account, profile], [ca.certificates[0].account, 'classic']);
    assert.deepEqual(site.certified, [C, D, NAME]);
  },

  async 'a new site.url without DNS lets no other name expire'() {
    writeFileSync(node.config, node.read('weir.conf').replaceAll(NAME, B));
    await restart();
    site.day += 65;
    assert.equal((await https()).code, 1);
    await site.assertValid();
    assert.deepEqual(site.certified, [C, D, NAME]);
    site.name = B;
    await must(https(NAME, '--keep-names'));
    assert.deepEqual(site.certified, [B, C, D]);
  },

  async "the operator's own certificate is left alone"() {
    const own = join(node.dir, 'tls/n1');
    appendFileSync(node.config, `https.cert = ${own}.pem\nhttps.key = ${own}.key\n`);
    await restart();
    const before = ca.requests.length;
    site.day += 65;
    assert.match(await must(https()), /nothing was ordered/);
    assert.equal(ca.requests.length, before);
    assert.equal((await served(node)).subject, 'CN=n1');
  },

  async 'the certificates between nodes are extended in place'() {
    site.day = 3600;
    assert.match(await doctor(), /^warning .*between nodes expires/m);
    const extend = ['cluster', 'certs', join(node.dir, 'tls'), '--extend', '--days', '7300'];
    assert.match(await must(node.cli(extend)), /^extended .*ca.pem$[^]*^extended .*n1.pem$/m);
    await must(node.cli(['user', 'list'])); // with the new files, at a node with the old ones
    await restart();
    site.day = 4000;
    await must(site.run(node, 'user', 'list'));
  },
};

test('a site with further names', async (t) => {
  site = await CertifiedSite.create(t);
  ({ ca, first: node } = site);
  for (const [name, step] of Object.entries(STEPS)) await t.test(name, step);
});

for (const name of ['127.0.0.1', '::1']) {
  test(`a site with only the address ${name} gets and renews a certificate`, async (t) => {
    site = Object.assign(await CertifiedSite.create(t), { name });
    await site.init();
    for (site.day = 2; site.day <= 8; site.day += 2) {
      await site.assertValid();
      await must(site.run(site.first, 'https'));
    }
    const profiles = site.ca.certificates.map(({ profile }) => profile);
    assert.deepEqual(profiles, Array(3).fill('shortlived'));
  });
}
