// Data folders and a backup of format 3: every node still gives the answers of the release.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { appendFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Child } from '../lib/child.mjs';
import { Cluster, freePorts, until, weir } from '../lib/cluster.mjs';
import { homesSettled } from '../lib/homes.mjs';
import { Person } from '../lib/people.mjs';
import { awaitSearch, kcatAs, ReleasedData, testEverything } from '../lib/released_data.mjs';
import { publish } from '../lib/stream.mjs';
import { download, sha256 } from '../lib/traffic.mjs';
import { Receiver } from '../site/receiver.mjs';
import { useSiteFeatures } from './site_features.mjs';

// What is early is only in snapshots and views. What is late is also in the log.
const AGES = ['early', 'late'];
const data = new ReleasedData(3);
const { secrets } = data;
const logPasswords = secrets['users of the log'];
const env = { ...process.env, ...data.clock };
let cluster, receiver;

/** Starts the nodes in a folder of the archive with their own configurations. */
async function start(folder, nodes, prepare) {
  const reason = 'the configurations are those of the release';
  cluster = await Cluster.start('', data.folder, nodes, {
    plain: reason,
    direct: reason,
    secret: data.option('cluster.secret'),
    portsOf: (name) => data.portsOf(name),
    prepare(node) {
      const config = data.read(join(folder, node.name, 'weir.conf'));
      const dataLine = `node.data = ${join(data.folder, folder, node.name, 'data')}`;
      writeFileSync(node.config, config.replace(/^node.data = .*$/m, dataLine));
      node.env = data.clock;
      prepare(node);
    },
  });
}

before(async () => {
  receiver = await Receiver.open();
  await start('.', 4, (node) => appendFileSync(node.config, `webhooks.hosts = ${receiver.host}\n`));
  await homesSettled(cluster);
  await awaitSearch(cluster);
});

after(async () => {
  await cluster?.stop();
  receiver?.close();
  data.remove();
});

const operator = (method, path) => cluster.admin(method, `/api/admin${path}`, {});
const logIn = (name, more) =>
  new Person(cluster).ask('POST', '/api/login', {
    name,
    password: secrets.passwords[name],
    ...more,
  });

async function assertPlays({ segment: [path, hash] }) {
  const bytes = await until(path, () => download(cluster.nodes.at(-1).http + path));
  assert.equal(sha256(bytes), hash, path);
}

async function checkRecoveryCodes(age) {
  const [used, unused] = secrets[age]['recovery codes'];
  assert.equal((await logIn(`${age}_factor`, { code: used })).status, 401);
  assert.equal((await logIn(`${age}_factor`, { code: unused })).status, 200);
}

async function checkSuspensions(age) {
  const [user, channel] = [`${age}_suspended`, `${age}_stopped`];
  assert.match(String((await logIn(user)).data), new RegExp(`${age} reason for a user`));
  await operator('DELETE', `/users/${user}/suspension`);
  assert.equal((await logIn(user)).status, 200);

  const url = `${cluster.nodes[0].rtmp}/${secrets['stream keys'][channel]}`;
  assert.match(
    (await publish(url, 1, 'testsrc2=size=96x54').done).output,
    /Server error: .*suspended/,
  );
  await operator('DELETE', `/channels/${channel}/suspension`);
  await assertPlays(secrets[age].stopped);
}

async function checkTrash(age) {
  const { open, trashed } = secrets[age];
  await operator('POST', `/trash/channels/${age}_trashed/restore`);
  await assertPlays(trashed);
  await operator('POST', `/channels/${age}_open/trash/${open.broadcast}/restore`);
  await assertPlays(open);
}

/** Starts a relay with this token. Resolves with 'ready' or 'refused'. */
async function relayState(token) {
  const [port] = await freePorts(1);
  const address = `127.0.0.1:${port}`;
  const folder = join(cluster.dir, `relay-${port}`);
  const args = ['relay', '--cluster', cluster.nodes[0].inner, '--http', address, '--data', folder];
  const relay = new Child(weir, args, {
    env: { ...env, WEIR_RELAY_TOKEN: token, WEIR_RELAY_PROCESSES: 'none' },
  });
  try {
    return await until('the state of the relay', async () => {
      const answer = await fetch(`http://${address}/readyz`);
      if (answer.ok) return 'ready';
      return (await answer.text()).includes('token') && 'refused';
    });
  } finally {
    relay.kill();
    await relay.ended;
  }
}

async function checkRelays(age) {
  assert.equal(await relayState(secrets[age].relay), 'ready');
  assert.equal(await relayState(secrets[age]['revoked relay']), 'refused');
}

async function checkGroup() {
  const user = ['shop', logPasswords.shop, 'SCRAM-SHA-512'];
  const args = ['-e', '-f', '%o ', '-G', 'shop.billing/é', 'shop.codecs'];
  const offsets = (await kcatAs(cluster.nodes[0], user, args)).trim().split(' ').map(Number);
  assert.deepEqual(
    offsets,
    Array.from({ length: 20 }, (_, i) => 30 + i),
  );
}

async function checkLogRights() {
  const brokers = `127.0.0.1:${cluster.nodes[0].ports.broker}`;
  for (const [user, command, code] of [
    ['shop', 'produce', 0],
    ['reader', 'produce', 1],
    ['reader', 'consume', 0],
  ]) {
    const args = ['log', command, 'shop.codecs', '--brokers', brokers, '--login', user];
    const child = new Child(weir, args, {
      stdio: 'pipe',
      env: { ...env, WEIR_PASSWORD: logPasswords[user] },
    });
    child.stdin.on('error', () => {}).end('one more\n'); // it may end without reading
    assert.equal((await child.ended).code, code, `${user}, ${command}: ${child.err}`);
  }
}

function testContents(from) {
  testEverything(data, () => cluster, from);
  for (const age of AGES) {
    test(`${from}: ${age} recovery codes work once`, () => checkRecoveryCodes(age));
    test(`${from}: ${age} suspensions hold until they are lifted`, () => checkSuspensions(age));
    test(`${from}: ${age} video returns from the trash`, () => checkTrash(age));
    test(`${from}: ${age} relay tokens work unless they were revoked`, () => checkRelays(age));
  }
  test(`${from}: a group of Kafka's clients continues at its offset`, checkGroup);
  test(`${from}: users of the log keep their rights`, checkLogRights);
}

testContents('folders');

test('newer features work, also at a node that holds only some partitions', async () => {
  await useSiteFeatures(cluster.nodes.at(-1), 'late_open', receiver);
  assert.match(await cluster.cli('replay', '--verify'), / 0 different/);
});

test('the backup is intact, and is restored as one node', async () => {
  await cluster.stop();
  cluster = undefined;
  const backup = [join(data.folder, 'backup'), '--key', join(data.folder, 'backup.key')];
  const run = (...args) => execFileSync(weir, [...args, ...backup], { env, stdio: 'pipe' });
  run('backup', 'verify');
  await start('restored', 1, (node) => run('restore', '--config', node.config));
  await cluster.cli('restore', '--finish');
  await awaitSearch(cluster);
});

testContents('backup');
