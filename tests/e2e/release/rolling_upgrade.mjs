// A cluster of an earlier program, with all roles, is upgraded node by node. Meanwhile a stream
// runs, people chat, pay and sign up, and log clients of both versions write.
import assert from 'node:assert/strict';
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import {
  addCaptionedVideo,
  assertNewNodesFindCue,
  assertSearchesWork,
  CAPTION_SEARCH_RULES,
} from '../captions/mixed_search.mjs';
import { Chat } from '../lib/chat.mjs';
import { Cluster, freePorts, until, weir } from '../lib/cluster.mjs';
import { liveReady } from '../lib/hls.mjs';
import { offers, recording } from '../lib/media.mjs';
import { Mailbox } from '../lib/people.mjs';
import { Producer, audit } from '../lib/producer.mjs';
import { upgradeReaches } from '../lib/released.mjs';
import { join as signUp } from '../lib/site.mjs';
import { publish, publishAnywhere } from '../lib/stream.mjs';
import { FakeStripe } from '../lib/stripe.mjs';
import { download, segmentsOf, sha256, Talker, Tipper, Viewer } from '../lib/traffic.mjs';
import { Receiver } from '../site/receiver.mjs';
import {
  assertInputsRefused,
  assertSiteFeaturesRefused,
  INPUT_RULES,
  SITE_RULES,
  useSiteFeatures,
} from './site_features.mjs';

const PICTURE = 'testsrc2=size=256x144:rate=15';
const SEGMENT_S = 2; // from one key frame to the next
const RENDITIONS = ['source', '72p'];
// Few partitions: after each restart, leaders move back one per second.
const TOPICS = ['chat', 'lifecycle', 'ledger', 'new', 'old'];
const STRIPE = { key: 'sk_live_weir', signing: 'whsec_weir' };
const TOPIC_RULES = 9; // programs with this level have created topics, log users and snapshots
const PAYERS = 10;
const LIMIT = { timeout: 600_000 };

/** The first and the last upgraded node are no homes, so each version forwards to the other. */
export const DIVIDED = {
  fronts: 2,
  configOf: (name) => (['n1', 'n3'].includes(name) ? 'node.home = no' : ''),
};

let oldProgram, receiver, cluster, stripe, mailPort, mailbox, encoder, fan, broadcast, oldRules;
const [viewers, talkers, tippers, producers] = [[], [], [], []];
const mails = []; // of all mail servers that have run
const waiting = []; // people who signed up while no mail server ran

const activities = () => [...viewers, ...talkers, ...tippers];
const mailsTo = (name, pattern) =>
  mails.filter((m) => m.to.includes(`${name}@example.org`) && pattern.test(m.text));
const hasCaptionedVideo = () => oldRules >= CAPTION_SEARCH_RULES;
const setGroup = () => cluster.cli('log', 'groups', 'team/a', '--set', 'new=begin');
const logs = () => cluster.nodes.map((node) => readFileSync(node.log, 'utf8')).join('');

/** People pay in turn, because each may make only 120 purchases an hour. */
class RotatingTipper extends Tipper {
  constructor(people, ...rest) {
    super(people[0], ...rest);
    this.people = people;
  }

  step() {
    this.person = this.people[this.done.length % this.people.length];
    return super.step();
  }
}

async function startMailServer() {
  mailbox = Object.assign(await Mailbox.open(mailPort), { mails });
}

async function stopMailServer() {
  await mailbox?.close();
  mailbox = undefined;
}

async function startCluster(options) {
  const [stripePort] = await freePorts(1);
  [mailPort] = await freePorts(1);
  stripe = new FakeStripe({ ...STRIPE, random: Math.random });
  await stripe.open(stripePort);
  const prepare = (node) => {
    for (const [name, secret] of Object.entries(STRIPE))
      writeFileSync(join(node.dir, name), secret);
    node.program = oldProgram;
    node.cluster.rewrite(
      node,
      `log.free_mib_min = 1
${TOPICS.map((name) => `log.topic = ${name} partitions=2`).join('\n')}
log.topic = groups partitions=1
log.topic = kept partitions=1 compact=yes
limits.request_ms_per_address = 0
accounts.signup = open
chat.rate_ms = 0
media.rung_height = 72
media.segment_ms = 1000
media.grace_ms = 120000
mail.server = smtp://127.0.0.1:${mailPort}
mail.from = weir@example.org
payments.provider = stripe
payments.prices = eur 499 999 2499
payments.url = ${stripe.url}
payments.key = ${join(node.dir, 'key')}
payments.signing = ${join(node.dir, 'signing')}`,
    );
  };
  cluster = await Cluster.start('', undefined, 3, { ...options, prepare });
}

/** Signs up with an address, which queues a mail. */
const newcomer = (name) => signUp(cluster, name, `${name}@example.org`);

/** Waits for the person's mail, and uses its link. */
async function confirm(person) {
  const code = await mailbox.code(`${person.name}@example.org`, 'verify');
  await person.must('POST', '/api/verify', { code });
}

/** Creates a channel that the fan follows; returns its stream key. */
async function followedChannel(name) {
  const { key } = await cluster.channel(name);
  const answer = await fan.askOf(cluster.nodes[0], 'PUT', `/api/channels/${name}/follow`);
  assert.equal(answer.followers, 1, answer.message);
  return key;
}

function notified(channel) {
  return until(
    `the notification about ${channel}`,
    () => mailsTo('fan', new RegExp(`${channel} is live`)).length > 0,
  );
}

/** A short broadcast at `node`, of which the fan is notified. */
async function anotherBroadcast(channel, node) {
  const stream = publish(`${node.rtmp}/${await followedChannel(channel)}`, undefined, PICTURE);
  await notified(channel).finally(() => stream.stop());
}

function startProducers() {
  const start = (topic, ...options) =>
    new Producer(
      cluster.nodes[0].config,
      topic,
      join(cluster.dir, `acks.${topic}`),
      '--window',
      '8192',
      '--timeout',
      '60000',
      ...options,
    );
  // Compaction continues: replicas of both versions exchange their positions.
  producers.push(
    start('new', '--rate', '200'),
    start('old', '--rate', '200', { program: oldProgram }),
    start('kept', '--rate', '60', '--size', '10000', '--key', 'k'),
  );
}

async function everythingAdvances() {
  const acked = producers.map((producer) => producer.acked());
  await Promise.all([
    ...activities().map((activity) => activity.advances(3)),
    until('all producers', () => producers.every((producer, i) => producer.acked() > acked[i])),
  ]);
}

/** As docs/operating/upgrade.md says. */
async function restartWith(program, node) {
  await node.kill('SIGTERM');
  assert.deepEqual(node.ended, { code: 0, signal: null });
  node.program = program;
  node.start();
  await until(`${node.name} is ready`, () => node.get('/readyz'));
  await cluster.cli('cluster', 'balance', '--wait');
  await everythingAdvances();
}

function upgrade(node) {
  appendFileSync(node.config, `webhooks.hosts = ${receiver.host}\n`);
  return restartWith(weir, node);
}

async function rollBackAndUpgrade() {
  const all = [...cluster.nodes, ...cluster.fronts];
  await upgradeReaches(cluster, 'pending');
  await assertOldRules();
  for (const node of all) await restartWith(oldProgram, node);
  await newcomer('returned').then(confirm);
  for (const node of all.slice(0, -1)) await restartWith(weir, node);
  await assert.rejects(cluster.cli('cluster', 'finalize', '--timeout', '60000'), {
    stderr: new RegExp(`node ${all.at(-1).name} runs an older version`),
  });
  await restartWith(weir, all.at(-1));
  await assertOldRules();
}

async function assertBrowsersLoggedIn() {
  const headers = { 'user-agent': 'Mozilla/5.0' };
  for (const person of [fan, ...waiting]) {
    for (const node of cluster.nodes) {
      const ask = () => person.askOf(node, 'GET', '/api/me', undefined, headers);
      await until(`${person.name} at ${node.name}`, async () => (await ask()).status === 200);
    }
  }
}

async function assertOldRules() {
  for (const node of cluster.nodes)
    assert.deepEqual(await node.rulesInUse(), [oldRules], node.name);
}

async function assertLogFeaturesRefused() {
  await assert.rejects(cluster.cli('access', 'add', 'early', '--timeout', '60000'), {
    stderr: /upgraded/,
  });
  const verified = await cluster.cli('log', 'verify').catch((failure) => failure.stdout);
  assert.match(verified, /^chat-0: /m);
  assert.doesNotMatch(verified, /weir\.snapshots/, 'the topic begins after the last node');
  await assert.rejects(cluster.cli('topic', 'create', 'early', '--timeout', '60000'), {
    stderr: /upgraded/,
  });
  await until('a refused name', () =>
    setGroup().then(
      () => false,
      (e) => /group's name/.test(e.stderr),
    ),
  );
}

async function useLogFeatures(topic) {
  await until('a created topic', () => cluster.cli('topic', 'create', topic, '--timeout', '60000'));
  await until('a group with any name', setGroup);
  await until('a user of the log', () => cluster.cli('access', 'add', `reader${Date.now()}`));
}

async function startEverything(options) {
  receiver = await Receiver.open();
  await startCluster(options);
  await startMailServer();
  oldRules = await cluster.nodes[0].newestRules();
  if (hasCaptionedVideo()) await addCaptionedVideo(cluster);
  startProducers();

  fan = await newcomer('fan');
  await confirm(fan);
  await fan.must('PUT', '/api/me/notifications', { live_email: true });
  const payers = [fan];
  while (payers.length < PAYERS) payers.push(await newcomer(`payer${payers.length}`));
  const key = await followedChannel('river');
  encoder = publishAnywhere(
    cluster.nodes.map((node) => `${node.rtmp}/${key}`),
    PICTURE,
  );
  for (const node of cluster.nodes) await offers(node, 'river', RENDITIONS);
  ({ broadcast } = await until('the listed stream', () => liveReady(cluster.nodes[0], 'river')));
  await notified('river');

  for (const name of RENDITIONS) {
    viewers.push(new Viewer(`${cluster.site}/hls/river/${name}.m3u8`).start(400));
  }
  const chatUrl = `${cluster.site.replace('http', 'ws')}/chat`;
  for (const name of ['ann', 'ben', 'cleo']) {
    const { token } = await cluster.user(name);
    talkers.push(new Talker(chatUrl, 'river', token).start(200));
  }
  tippers.push(new RotatingTipper(payers, 'river', stripe).start(300));
  await everythingAdvances();
}

async function stopEverything() {
  await Promise.allSettled(activities().map((activity) => activity.stop()));
  await encoder?.stop();
  await cluster?.stop();
  await stopMailServer();
  await stripe?.close();
  receiver?.close();
}

const steps = [];
const step = (name, run) => steps.push({ name, run });

/** Adds the steps as tests. A test file calls it once. With `rollsBack`, the old program must
 * also run on the data of the upgraded cluster. */
export function testUpgradeFrom(program, { rollsBack = false, ...clusterOptions } = {}) {
  oldProgram = program;
  before(() => startEverything(clusterOptions), LIMIT);
  after(stopEverything);
  for (const { name, run } of steps) {
    if (rollsBack || run !== rollBackAndUpgrade) test(name, LIMIT, run);
  }
}

step('with one new node, everything goes on under the old rules', async () => {
  await stopMailServer();
  waiting.push(await newcomer('before'));
  await upgrade(cluster.nodes[0]);
  waiting.push(await newcomer('during'));
  await assertBrowsersLoggedIn();
  if (hasCaptionedVideo()) await assertSearchesWork(cluster);
  await startMailServer();
  await assertOldRules();
});

step('with two new nodes, mails and notifications arrive', async () => {
  await upgrade(cluster.nodes[1]);
  await Promise.all([newcomer('mixed').then(confirm), anotherBroadcast('lake', cluster.nodes[2])]);
  if (hasCaptionedVideo()) await assertSearchesWork(cluster);
  for (const front of cluster.fronts) await upgrade(front);
  if (hasCaptionedVideo()) await assertNewNodesFindCue(cluster);
  await assertOldRules();
});

step('features that the old node lacks are refused with a cause', async () => {
  if (oldRules < TOPIC_RULES) await assertLogFeaturesRefused();
  else await useLogFeatures('mixed');
  if (oldRules < SITE_RULES) {
    for (const node of cluster.nodes.slice(0, 2))
      await assertSiteFeaturesRefused(node, 'lake', receiver);
  }
  if (oldRules < INPUT_RULES) await assertInputsRefused(cluster.nodes[1], 'river', receiver);
});

step('released rules apply after the last node, and mails of the old rules arrive', async (t) => {
  await stopMailServer();
  for (const name of ['late_a', 'late_b', 'late_c']) waiting.push(await newcomer(name));
  await assertOldRules();
  await upgrade(cluster.nodes[2]);
  await cluster.settled();
  t.diagnostic(`fold rules: from level ${oldRules} to ${await cluster.nodes[2].rulesInUse()}`);
  await useLogFeatures('early');
  waiting.push(await newcomer('afterwards'));
  await startMailServer();
  await Promise.all([
    ...waiting.map(confirm),
    anotherBroadcast('sea', cluster.nodes[1]),
    everythingAdvances(),
  ]);
});

step('all nodes return to the old program, and are upgraded again', rollBackAndUpgrade);

step('the newest rules apply after the finalization', async () => {
  await until('the finalization', () => cluster.cli('cluster', 'finalize'));
  await upgradeReaches(cluster, 'finalized');
  await everythingAdvances();
});

step('browsers stay logged in with the cookies of both versions', assertBrowsersLoggedIn);

const secondsOf = (segments) => segments.reduce((sum, { seconds }) => sum + seconds, 0);

step('the broadcast went on, and its recording has all that viewers got', async (t) => {
  await Promise.all(viewers.map((viewer) => viewer.stop()));
  await encoder.stop();
  const { of } = await recording(cluster.nodes[0], 'river');
  const { broadcasts } = await cluster.nodes[0].json('/api/channels/river/broadcasts');
  assert.deepEqual(
    broadcasts.map((one) => one.broadcast),
    [broadcast],
  );
  for (const node of cluster.nodes) {
    await recording(node, 'river');
    for (const [i, name] of RENDITIONS.entries()) {
      const listed = await segmentsOf(node.http + of(name));
      const paths = listed.map(({ path }) => path);
      assert.equal(new Set(paths).size, paths.length);
      // After the end, a lower quality that lacks segments is encoded again, with new URLs.
      const isEncodedAgain =
        name !== 'source' && !viewers[i].done.some(({ path }) => paths.includes(path));
      if (isEncodedAgain) {
        const source = await segmentsOf(node.http + of('source'));
        assert.ok(secondsOf(listed) > secondsOf(source) - 0.1, `${node.name}: ${name} is short`);
      }
      for (const { path, seconds, hash } of viewers[i].done) {
        // A restart can cut a lower quality's segment short. The recording then has the source's.
        const isReplaced = isEncodedAgain || (name !== 'source' && seconds < SEGMENT_S - 0.1);
        assert.ok(isReplaced || paths.includes(path), `${node.name} lacks ${path} of ${seconds} s`);
        assert.equal(sha256(await download(node.http + path)), hash, `${node.name} ${path}`);
      }
    }
  }
  t.diagnostic(`${viewers.map(({ done }) => done.length).join(' and ')} segments`);
});

step('each payment is booked once, and the ledger balances', async (t) => {
  const [tipper] = tippers;
  await tipper.stop();
  const paid = tipper.done.reduce((sum, { minor }) => sum + minor, 0);
  for (const node of cluster.nodes) {
    const ask = (name) => cluster.admin('GET', `/api/admin/ledger/${name}`, undefined, node);
    await until(
      `all entries on ${node.name}`,
      async () => (await ask('check')).entries >= tipper.done.length,
    );
    const { balanced, entries } = await ask('check');
    assert.deepEqual([balanced, entries], [true, tipper.done.length]);
    assert.equal((await ask('balances')).other_currencies.eur['provider:stripe'], paid);
  }
  t.diagnostic(`${tipper.done.length} payments`);
});

step('the chat has each message and each notice once, for everybody in one order', async (t) => {
  await Promise.all(talkers.map((talker) => talker.stop()));
  const acks = talkers.flatMap(({ done }) => done).sort((a, b) => a.offset - b.offset);
  const tips = tippers[0].done.map(({ text }) => text);
  const readers = await Promise.all(
    cluster.nodes.map((node) => Chat.open(node.ws, { room: 'river', after: -1 })),
  );
  const views = [
    ...readers.map((chat) => () => chat.received),
    ...talkers.map((talker) => () => talker.events()),
  ];
  for (const events of views) {
    const ofType = (type) => events().filter((event) => event.type === type);
    await until(
      'all events',
      () =>
        ofType('message').length >= acks.length &&
        ofType('notice').length >= tips.length &&
        ofType('stream_end').length > 0,
    );
    assert.deepEqual(
      ofType('message').map(({ offset, text }) => [offset, text]),
      acks.map(({ offset, nonce }) => [offset, nonce]),
    );
    assert.deepEqual(
      ofType('notice')
        .map(({ text }) => /tip \d+$/.exec(text)[0])
        .sort(),
      tips.sort(),
    );
    assert.deepEqual(
      ['follow', 'stream_start', 'stream_end'].map((type) => ofType(type).length),
      [1, 1, 1],
    );
  }
  await Promise.all([...readers, ...talkers].map((chat) => chat.close()));
  t.diagnostic(`${acks.length} messages`);
});

step('what was sent before the upgrade is not sent again', () => {
  assert.equal(mailsTo('fan', /river is live/).length, 1);
  assert.equal(mailsTo('fan', /\/verify\?code=/).length, 1);
});

step('no record of a log client is lost or stored twice', async (t) => {
  const results = await Promise.all(producers.map((producer) => producer.stop()));
  for (const { failed, unknown, err } of results) assert.deepEqual([failed, unknown], [0, 0], err);
  for (const [i, topic] of ['new', 'old'].entries()) {
    const found = await audit(cluster.nodes[0].config, topic, results[i].lines);
    assert.deepEqual(found, { stored: results[i].acked, lost: [], doubled: [] });
    t.diagnostic(
      `${topic} client: ${found.stored} records, longest gap ${results[i].longest_ack_gap_ms} ms`,
    );
  }
});

step('site settings, audiences, schedules and webhooks work after the last node', () =>
  useSiteFeatures(cluster.nodes[2], 'lake', receiver),
);

step(
  'replicas are equal, views equal the log, and the versions understood each other',
  async () => {
    assert.match(await cluster.cli('log', 'verify'), /all replicas are equal/);
    const compared = new RegExp(` ${3 + cluster.fronts.length} nodes compared, 0 different`);
    assert.match(await cluster.cli('replay', '--verify'), compared);
    const reasons = [...logs().matchAll(/ peer_link_closed .* reason="(.*)"/g)].map(
      ([, why]) => why,
    );
    const ofRestarts = /connection re|broken pipe|closed|silent|end of|replaced by a new one/i;
    assert.deepEqual(
      reasons.filter((why) => !ofRestarts.test(why)),
      [],
    );
    for (const node of cluster.nodes) assert.equal(node.ended, undefined, `${node.name} runs`);
  },
);
