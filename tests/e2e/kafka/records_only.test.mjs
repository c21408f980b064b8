// A cluster for records only, from `weir init` to a restore and a recovery.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Child } from '../lib/child.mjs';
import { until, weir } from '../lib/cluster.mjs';
import { kafkajs, kcat } from '../lib/kafka.mjs';
import { Machine } from '../lib/setup.mjs';

const PLAIN = ['accounts', 'ledger', 'chat', 'lifecycle', 'private', 'weir.orders'];
const NAMES = [...PLAIN, 'meta', 'groups', 'weir.chat', 'weir.snapshots'];
const INVALID_TOPIC = 17;
const TOPIC_RESOURCE = 2;

async function succeed(running) {
  const { code, out, err } = await running;
  assert.equal(code, 0, out + err);
  return out.trim();
}

const cli = (machine, words) => succeed(machine.cli([...words.split(' '), '--timeout', '120000']));
const brokerOf = (machine) => ({ nodes: [{ kafka: `127.0.0.1:${machine.ports.kafka}` }] });

function kcatAt(machine, password, words, input) {
  const settings = [
    ...['security.protocol=SASL_PLAINTEXT', 'sasl.mechanism=SCRAM-SHA-512'],
    ...['sasl.username=shop', `sasl.password=${password}`, 'auto.offset.reset=earliest'],
  ].flatMap((setting) => ['-X', setting]);
  return kcat(brokerOf(machine), [...settings, ...words.split(' ')], input);
}

async function assertRecords(machine, password, group) {
  const words = `-G ${group} -c ${NAMES.length} -f %t=%s\\n ${NAMES.join(' ')}`;
  const lines = (await kcatAt(machine, password, words)).trim().split('\n');
  assert.deepEqual(lines.sort(), NAMES.map((name) => `${name}=${name}`).sort());
}

test('a cluster for records only', async (t) => {
  const machines = [];
  for (let i = 0; i < 4; i++) machines.push(await Machine.create(t, ['kafka']));
  const [first, second, third, spare] = machines;
  const invite = async () => (await succeed(first.cli(['cluster', 'invite']))).split(' ').slice(2);
  const sets = ['kafka.auto_partitions=1', 'kafka.tls=no', 'kafka.group_delay_ms=0'];
  assert.match((await first.setUp('init', '--records-only', '--url', first.http)).err, /no site/);
  await succeed(first.setUp('init', '--records-only', ...sets.flatMap((set) => ['--set', set])));
  await succeed(second.setUp('join', ...(await invite())));
  const invitation = await invite();
  assert.match((await third.setUp('join', '--front', ...invitation)).err, /no front nodes/);
  await succeed(third.setUp('join', ...invitation));
  const password = await cli(first, 'access add shop');
  await cli(first, 'access allow shop all --topic * --group *');

  await t.test('creates topics of any name at their first use', async () => {
    for (const name of NAMES) await kcatAt(second, password, `-P -t ${name}`, name);
    await assertRecords(third, password, 'billing');
    for (const name of PLAIN) assert.equal(await cli(third, `log consume ${name}`), name);
    assert.equal(await cli(third, 'log consume meta+'), 'meta');
    assert.match((await first.cli(['topic', 'create', 'meta'])).err, /Write 'meta\+'/);
  });

  await t.test('administers a topic with an alias by its name', async (sub) => {
    const sasl = { mechanism: 'scram-sha-512', username: 'shop', password };
    const admin = kafkajs(brokerOf(first), { sasl }).admin();
    const topic = 'weir.ledger';
    sub.after(() => admin.disconnect());
    await admin.connect();
    assert.deepEqual((await admin.listTopics()).sort(), [...NAMES].sort());
    assert.ok(await admin.createTopics({ topics: [{ topic }], timeout: 120_000 }));
    const resources = [{ type: TOPIC_RESOURCE, name: topic }];
    assert.equal((await admin.describeConfigs({ resources })).resources[0].resourceName, topic);
    const alias = `${topic}+`;
    await assert.rejects(admin.fetchTopicMetadata({ topics: [alias] }), { code: INVALID_TOPIC });
    assert.match(await kcatAt(first, password, '-L -t meta+'), /"meta\+" .*Invalid topic/);
    await admin.deleteTopics({ topics: [topic], timeout: 120_000 });
    await cli(first, 'access deny shop write --topic meta');
    await assert.rejects(kcatAt(first, password, '-P -t meta', 'x'), /authorization failed/);
  });

  await t.test("keeps Weir's own meta closed to users", async () => {
    const file = join(first.dir, 'password');
    writeFileSync(file, password, { mode: 0o600 });
    await cli(first, 'access allow shop read --topic meta');
    const login = ['--login', 'shop', '--password-file', file];
    assert.equal(await succeed(first.cli(['log', 'consume', 'meta+', ...login])), 'meta');
    const { code, out } = await first.cli(['log', 'consume', 'meta', ...login]);
    assert.deepEqual([code, out], [1, '']);
    const change = await first.cli(['topic', 'defaults', '--set', 'retention.ms=1', ...login]);
    assert.match(change.err, /lacks the right/);
  });

  await t.test('serves the commands of operators', async () => {
    const commands = ['cluster status', 'log verify', 'doctor cluster ports site backup'];
    for (const words of commands) await cli(third, words);
    await succeed(third.cli(['health']));
    const metrics = async () => (await fetch(`${third.http}/metrics`)).text();
    await until('readiness', async () => /^weir_ready 1$/m.test(await metrics()));
    assert.match(await metrics(), /^weir_disk_free_bytes [1-9]/m);
    await cli(first, 'cluster drain n3 --shrink --wait');
    await cli(first, 'cluster remove n3 --shrink --wait');
  });

  await t.test('is restored on another machine, and recovered', async (sub) => {
    const [key, target] = [join(first.dir, 'key'), join(first.dir, 'backup')];
    const time = new Date().toISOString();
    await cli(first, 'topic defaults --set retention.ms=-1');
    await first.cli(['topic', 'create', 'refused', '--set', 'min.insync.replicas=3']);
    await succeed(first.cli(['backup', 'keygen', key]));
    await cli(first, `backup run ${target} --once`);
    await succeed(first.cli(['backup', 'verify', target, '--key', key]));
    await Promise.all(machines.map((machine) => machine.stop()));
    const restoring = spare.setUp(
      'restore',
      target,
      '--key',
      key,
      '--no-start',
      '--time',
      time,
      '--json',
    );
    const summary = JSON.parse(await succeed(restoring));
    assert.equal(summary.time_ms, summary.backup_end_ms);
    assert.match((await restoring).err, /--time does not roll back your topics/);
    async function assertServes(group) {
      const node = new Child(weir, ['node', '--config', spare.config]);
      sub.after(() => node.ended);
      try {
        await until('the node', async () => (await spare.cli(['health'])).code === 0);
        await assertRecords(spare, password, group);
        assert.match(await cli(spare, 'topic describe chat'), /^retention\.ms +-1 \(default of/m);
        assert.match(await kcatAt(spare, password, '-L -t refused'), /Unknown topic/);
        const { partitions } = JSON.parse(await cli(spare, 'log groups billing --json'));
        assert.deepEqual(
          partitions.map((p) => [p.committed, p.lag]),
          NAMES.map(() => [1, 0]),
        );
      } finally {
        await spare.stop();
      }
    }
    await assertServes('restored');
    await succeed(spare.cli(['cluster', 'recover', '--yes']));
    await assertServes('recovered');
  });

  await t.test('does not become a site by mistake', async () => {
    writeFileSync(first.config, first.read('weir.conf').replace('log.own_topics = no', ''));
    assert.match((await first.cli(['node'])).err, /this cluster is for records only/);
  });
});
