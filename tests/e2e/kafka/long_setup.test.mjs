// `weir init` and `weir join` on a site with the port for Kafka's clients.
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { certificateAt, startAuthority } from '../lib/acme.mjs';
import { Child } from '../lib/child.mjs';
import { until, weir } from '../lib/cluster.mjs';
import { Machine } from '../lib/setup.mjs';
import { setTiming } from '../lib/time/timing.mjs';

setTiming({ CERTIFICATE_CHECK: 200 });

const SITE = 'live.weir.test';
const PATIENT = ['--timeout', '120000'];

async function succeed(running) {
  const { code, out, err } = await running;
  assert.equal(code, 0, err);
  return out.trim();
}

function run([program, ...args], input = '') {
  const child = new Child(program, args, { stdio: 'pipe' });
  child.stdin.on('error', () => {}).end(input);
  return succeed(child.ended.then(({ code }) => ({ code, out: child.out, err: child.err })));
}

/** Three nodes, a topic and its user. `optionsOf(i)`: for that machine's set-up command. */
async function setUpSite(t, optionsOf) {
  const machines = [];
  for (let i = 0; i < 3; i++) machines.push(await Machine.create(t, ['kafka', 'https']));
  const [first] = machines;
  await succeed(first.setUp('init', '--url', `https://${SITE}`, ...optionsOf(0)));
  for (const i of [1, 2]) {
    const invitation = (await succeed(first.cli(['cluster', 'invite']))).split(' ').slice(2);
    await succeed(machines[i].setUp('join', ...optionsOf(i), ...invitation));
  }
  const cli = (words) => succeed(first.cli([...words.split(' '), ...PATIENT]));
  await cli('topic create orders --partitions 6');
  const password = await cli('access add shop');
  await cli('access allow shop read,write --topic orders');
  return { machines, password };
}

/** kcat logs in at every node, and uses all partitions. */
async function assertUsable({ brokers, ca, password, wrapper = [] }) {
  const settings = [
    ...['security.protocol=SASL_SSL', 'sasl.mechanism=SCRAM-SHA-512', 'sasl.username=shop'],
    ...[`sasl.password=${password}`, `ssl.ca.location=${ca}`],
    'ssl.endpoint.identification.algorithm=https',
  ].flatMap((setting) => ['-X', setting]);
  const kcat = (broker, words, input) => {
    const options = ['-b', broker, '-m', '60', ...settings, ...words.split(' ')];
    return run([...wrapper, 'timeout', '-s', 'KILL', '120', 'kcat', ...options], input);
  };
  for (const broker of brokers) {
    await until('three brokers', async () => /3 brokers/.test(await kcat(broker, '-L')));
  }
  const mark = String(Math.random());
  for (let p = 0; p < 6; p++) await kcat(brokers[0], `-P -t orders -p ${p}`, `${mark} ${p}\n`);
  const lines = (await kcat(brokers[1], '-C -t orders -e')).split('\n');
  assert.equal(new Set(lines.filter((line) => line.startsWith(mark))).size, 6);
}

test("three nodes serve TLS and SASL at their addresses, with the cluster's ca.pem", async (t) => {
  const hostOf = (i) => `127.0.0.${i + 1}`;
  const { machines, password } = await setUpSite(t, (i) => ['--host', hostOf(i)]);
  const brokers = machines.map((m, i) => `${hostOf(i)}:${m.ports.kafka}`);
  await assertUsable({ brokers, password, ca: join(machines[0].dir, 'tls/ca.pem') });

  const subjects = [];
  for (const m of machines) subjects.push((await certificateAt(m.ports.https, SITE)).subject.CN);
  assert.equal(new Set(subjects).size, 3);
});

test("with names, they use an authority's certificate, whose renewal keeps them", async (t) => {
  const names = [1, 2, 3].map((n) => `n${n}.weir.test`);
  const { machines, password } = await setUpSite(t, (i) => ['--public', names[i]]);
  const [first, second] = machines;
  const authority = await startAuthority({ ...first, cluster: first }, SITE, ...names);
  t.after(authority.stop);
  const { wrapper, options } = authority;
  const brokers = machines.map((m, i) => `${names[i]}:${m.ports.kafka}`);
  const client = { brokers, password, wrapper };
  await assertUsable({ ...client, ca: join(first.dir, 'tls/ca.pem') });

  const ca = join(first.dir, 'root.pem');
  writeFileSync(ca, authority.root());
  async function order(machine, ...words) {
    const dir = ['--dir', join(machine.dir, 'data/acme')];
    const command = [weir, 'https', ...words, '--config', machine.config, ...options, ...dir];
    assert.match(await run([...wrapper, ...command]), /new certificate, used by 3 of 3 nodes/);
    for (const m of machines) {
      const file = readFileSync(join(m.dir, 'data/https/cert.pem'));
      const { serialNumber } = new X509Certificate(file);
      const isUsed = async () =>
        (await certificateAt(m.ports.kafka, SITE)).serialNumber === serialNumber;
      await until('the new certificate', isUsed);
    }
    await assertUsable({ ...client, ca });
  }
  await order(first, SITE, ...names);
  await order(second, SITE, '--keep-names', '--force'); // as its timer does when it is due
});

test('a joining node gets the port and a note about it, unless it lacks the log', async (t) => {
  const first = await Machine.create(t, ['kafka']);
  const founded = await first.setUp('init', '--url', first.http);
  assert.equal(founded.code, 0, founded.err);

  async function join(...options) {
    const machine = await Machine.create(t);
    const invitation = (await succeed(first.cli(['cluster', 'invite']))).split(' ').slice(2);
    const { code, err } = await machine.setUp(
      'join',
      '--no-start',
      '--host',
      '127.0.0.2',
      ...options,
      ...invitation,
    );
    assert.equal(code, 0, err);
    return { err, ownLine: /^cluster\.node = .*$/m.exec(machine.read('weir.conf'))[0] };
  }
  const member = await join();
  assert.ok(member.ownLine.includes(`kafka=127.0.0.2:${first.ports.kafka}`), member.ownLine);
  assert.match(member.err, /Kafka's clients will connect to 127\.0\.0\.2/);

  const front = await join('--front');
  assert.doesNotMatch(front.ownLine, /kafka=/);
  assert.doesNotMatch(front.err, /Kafka/);
});

test('an invitation waits until a new node has saved its members', async (t) => {
  const machine = await Machine.create(t, ['kafka']);
  await succeed(machine.setUp('init', '--url', machine.http));
  await succeed(machine.cli(['cluster', 'invite']));
  const members = join(machine.dir, 'data/cluster');
  renameSync(members, `${members}.away`);

  const invite = new Child(weir, ['cluster', 'invite', '--config', machine.config]);
  await until('its first message', () => invite.err !== '');
  renameSync(`${members}.away`, members);
  assert.equal((await invite.ended).code, 0, invite.err);
  assert.match(invite.out, /^weir join /);
});
