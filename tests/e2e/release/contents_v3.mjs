// Uses what 0.3 has stored in the released data. The data of later formats has it too.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { Child } from '../lib/child.mjs';
import { freePorts, until, weir } from '../lib/cluster.mjs';
import { Person } from '../lib/people.mjs';
import { kcatAs, testEverything } from '../lib/released_data.mjs';
import { publish } from '../lib/stream.mjs';
import { download, sha256 } from '../lib/traffic.mjs';

// What is early is only in snapshots and views. What is late is also in the log.
const AGES = ['early', 'late'];
let data, secrets, cluster; // of the running check

const logPassword = (user) => secrets['users of the log'][user];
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
    env: { ...process.env, ...data.clock, WEIR_RELAY_TOKEN: token, WEIR_RELAY_PROCESSES: 'none' },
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
  const user = ['shop', logPassword('shop'), 'SCRAM-SHA-512'];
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
      env: { ...process.env, ...data.clock, WEIR_PASSWORD: logPassword(user) },
    });
    child.stdin.on('error', () => {}).end('one more\n'); // it may end without reading
    assert.equal((await child.ended).code, code, `${user}, ${command}: ${child.err}`);
  }
}

/** Adds the tests of `testEverything`, and then those of this file. */
export function testContentsOfV3(releasedData, getCluster, from) {
  const add = (name, run) =>
    test(`${from}: ${name}`, () => {
      [data, secrets, cluster] = [releasedData, releasedData.secrets, getCluster()];
      return run();
    });
  testEverything(releasedData, getCluster, from);
  for (const age of AGES) {
    add(`${age} recovery codes work once`, () => checkRecoveryCodes(age));
    add(`${age} suspensions hold until they are lifted`, () => checkSuspensions(age));
    add(`${age} video returns from the trash`, () => checkTrash(age));
    add(`${age} relay tokens work unless they were revoked`, () => checkRelays(age));
  }
  add("a group of Kafka's clients continues at its offset", checkGroup);
  add('users of the log keep their rights', checkLogRights);
}
