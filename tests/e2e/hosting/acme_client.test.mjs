// What `weir https` sends to an authority: replacements, profiles, addresses and account bindings.
// Also certificates that were made with a wrong clock.
import assert from 'node:assert/strict';
import { X509Certificate, randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, test } from 'node:test';
import { certificateAt, startPebble } from '../lib/acme.mjs';
import { Authority, problem } from '../lib/authority.mjs';
import { Child } from '../lib/child.mjs';
import { fakeClock } from '../lib/clock.mjs';
import { Cluster, until, weir } from '../lib/cluster.mjs';
import { Relay } from '../lib/relay.mjs';

const NAME = 'live.test';
const HMAC_KEY = randomBytes(32).toString('base64url');

let ca;
let cluster;
let node;
beforeEach(async () => {
  cluster = await Cluster.start('', undefined, 1, { https: true });
  [node] = cluster.nodes;
  ca = await Authority.start(node, 'authority');
});
afterEach(() => cluster?.stop());

/** Resolves with all that the command has printed. */
async function run([program, ...words], env = {}) {
  const options = { env: { ...process.env, ...env } };
  const child = new Child(program, [...words, '--config', node.config], options);
  await child.ended;
  return child.out + child.err;
}

const https = (...words) => run([...(ca.wrapper ?? []), weir, 'https', ...words, ...ca.options]);
const orders = () => ca.requests.filter(({ route }) => route === 'newOrder');

function binding(key) {
  const file = join(cluster.dir, 'hmac');
  writeFileSync(file, `${key}\n`);
  return ['--eab-kid', 'customer', '--eab-key-file', file];
}

test('a renewal names the certificate that it replaces, unless that is refused', async () => {
  await https(NAME);
  for (const earlier of [0, 1]) {
    ca.revoke();
    assert.match(await https(NAME), /new certificate/);
    assert.equal(ca.certificates.at(-1).replaces, ca.certificates[earlier].id);
  }
  ca.certificates.at(-1).window = [2000, 1000];
  assert.match(await https(NAME), /present certificate/);

  ca.revoke();
  ca.faults.chain = [problem(404, 'malformed')];
  assert.match(await https(NAME), /no certificate/);
  assert.match(await https(NAME), /new certificate/);
  assert.equal(orders().at(-2).status, 409);

  ca.hasAri = false;
  assert.match(await https(NAME, '--force'), /new certificate/);
  assert.equal(orders().at(-1).payload.replaces, undefined);
});

test('addresses get the short profile, and warnings follow its lifetime', async () => {
  assert.match(await https('127.0.0.1', '[0:0::01]'), /new certificate/);
  const [{ names, profile }] = ca.certificates;
  assert.deepEqual([names, profile], [['127.0.0.1', '::1'], 'shortlived']);
  const doctor = (FAKETIME) => run([weir, 'doctor', 'certificates'], fakeClock({ FAKETIME }));
  assert.match(await doctor('+115h'), /viewers is valid for 4\d more hours/);
  assert.match(await doctor('+125h'), /viewers expires in 3\d hours/);
  assert.match(await doctor('-3h'), /viewers is not yet valid[^]*clock/);
  await until('the metric', async () => {
    const metrics = await (await fetch(`${node.inner}/metrics`)).text();
    return /certificate_warning_seconds{use="viewers"} 144000/.test(metrics);
  });
  assert.match(await https('127.0.0.1', '--profile', 'other'), /offers classic, shortlived/);
});

test('a relay gets a certificate for its address', async () => {
  const relay = await Relay.create(cluster);
  const { http, https: port } = relay.ports;
  ca.resolve = () => [`127.0.0.1:${http}`];
  const more = ['--acme', '[::1]', '--acme-url', ca.options[1], '--https', `127.0.0.1:${port}`];
  try {
    relay.start({ more });
    await until('a certificate', () => ca.issued > 0);
    const [{ names, profile, serialNumber }] = ca.certificates;
    assert.deepEqual([names, profile], [['::1'], 'shortlived']);
    const served = async () => (await certificateAt(port, NAME)).serialNumber;
    await until('its use', async () => (await served()) === serialNumber);
  } finally {
    await relay.kill('SIGTERM');
  }
});

test('a wrong URL of the directory is named', async () => {
  ca.faults.directory = [problem(404, 'malformed')];
  assert.match(await https(NAME), /\/directory is not the directory of an ACME authority/);
});

test('an authority without profiles is asked for none', async () => {
  ca.profiles = {};
  assert.match(await https('127.0.0.1'), /new certificate/);
});

test('each step of an order reports all names that fail in it', async () => {
  const { resolve } = ca;
  ca.rejected = ['a.test', 'b.test'];
  ca.resolve = (name) => (['c.test', 'd.test'].includes(name) ? [] : resolve(name));
  ca.forbidden = [`www.${NAME}`];
  const printed = await https(NAME, ...ca.rejected, 'c.test', 'd.test', ...ca.forbidden);
  const sizes = orders().map(({ payload }) => payload.identifiers.length);
  assert.deepEqual(sizes, [6, 4, 2, 1], printed);
  assert.match(printed, /b\.test.*forbidden by policy/);
  assert.match(printed, /NXDOMAIN looking up A for d\.test/);
});

test('a name that the authority postpones by a day does not end the wait for another', async () => {
  const { authorization } = ca;
  let reads = 0;
  ca.authorization = (call) => {
    const [status, body] = authorization.call(ca, call);
    const pending = { ...body, status: 'pending' };
    if (body.identifier.value !== NAME) return [status, pending, { 'retry-after': 86_400 }];
    return [status, ++reads <= 3 ? pending : body];
  };
  assert.match(await https(NAME, 'late.test'), /late\.test is left out: .*takes too long/);
  assert.deepEqual(ca.certificates[0].names, [NAME]);
});

function limited(seconds) {
  const [status, body] = problem(429, 'rateLimited', 'too many');
  return [status, body, { 'retry-after': seconds }];
}

test('a short rate limit is waited for', async () => {
  ca.faults.newOrder = [limited(1)];
  assert.match(await https(NAME), /new certificate/);
  const [refused, accepted] = orders();
  assert.ok(accepted.atMs - refused.atMs >= 1000);
});

test('a long rate limit costs no working name while there is time', async () => {
  ca.validity = [-65, 25];
  await https(NAME, 'www.test');
  for (let i = 0; i < 2; i++) {
    ca.faults.newOrder = [limited(7200)];
    assert.match(await https(), /no certificate: a limit .* 120 more minutes: too many/);
  }
  assert.equal(orders().length, 3);
  assert.match(await https(), /new certificate/);
  assert.deepEqual(ca.certificates.at(-1).names, [NAME, 'www.test']);
});

async function bindAccount() {
  assert.match(await https(NAME), /requires an external account binding.*--eab-kid/);
  assert.match(await https(NAME, ...binding('A'.repeat(43))), /refuses the external account/);
  assert.match(await https(NAME, ...binding(HMAC_KEY)), /new certificate/);
}

test('an account outlasts a binding that works only once', async () => {
  ca.bindings = { customer: HMAC_KEY };
  await bindAccount();
  ca.faults.newAccount = [problem(403, 'unauthorized', 'the key was used')];
  assert.match(await https(NAME, '--force'), /new certificate/);
});

test('Pebble accepts the binding', async (t) => {
  const settings = {
    externalAccountBindingRequired: true,
    externalAccountMACKeys: { customer: HMAC_KEY },
  };
  ca = await startPebble(node, [NAME], settings);
  t.after(ca.stop);
  await bindAccount();
});

test('certificates between nodes are valid after a clock was ahead by a year', async () => {
  const dir = join(cluster.dir, 'early');
  await run([weir, 'cluster', 'certs', dir], fakeClock({ FAKETIME: '+366d' }));
  for (const file of ['ca.pem', 'n1.pem']) {
    const { validFrom } = new X509Certificate(readFileSync(join(dir, file)));
    assert.ok(Date.parse(validFrom) < Date.now());
  }
});
