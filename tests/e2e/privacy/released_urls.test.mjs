// Signed URLs and a draft of 0.4, before and after the finalization.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Cluster, until, weir } from '../lib/cluster.mjs';
import { SMALL, studio } from '../lib/recording.mjs';
import { format4Program } from '../lib/released.mjs';
import { H264, makeFile, PICTURE, uploader } from '../uploads/upload.mjs';

const TEAM = { audience: 'invited', guests: [] };
const CLASS = { audience: 'invited', guests: ['given'] };
const LARGER = { audience: 'invited', guests: ['given', 'mara'] };
let cluster, node, mara, lesson, draft, ofLive, ofLesson, ofGiven;

const sign = async (own, broadcast) => (await own.must('POST', '/addresses', { broadcast })).ticket;
const choose = (id, audience) => mara.must('PUT', `/audience/${id}`, audience);
const isDraft = async () => (await mara.must('GET', `/broadcasts/${draft}`)).draft;

function gets(status, broadcast, ticket, channel = 'mara') {
  const path = `/api/channels/${channel}/access?broadcast=${broadcast}&ticket=${ticket}`;
  return until(`${status} for ${path}`, async () => (await node.fetch(path)).status === status);
}

const reachRules = (level) =>
  until('the rules', async () => Math.min(...(await node.rulesInUse())) >= level);

before(async () => {
  const prepare = (one) => (one.program = format4Program());
  cluster = await Cluster.start(`${SMALL}media.ladder = none`, undefined, 1, { prepare });
  [node] = cluster.nodes;
  await reachRules(14);
  ofGiven = await sign(await studio(cluster, 'given'));
  mara = await uploader(cluster, 'mara');
  ({ broadcast: lesson } = await mara.record(2));
  await choose(lesson, CLASS);
  await choose('live', CLASS);
  [ofLive, ofLesson] = [await sign(mara), await sign(mara, lesson)];
  draft = await mara.send(await makeFile(cluster.dir, 'short.mp4', `${PICTURE} -t 2 ${H264}`));
  await mara.ended(draft);
  await cluster.admin('PUT', '/api/admin/audience', { private: true });
  await node.kill();
  node.program = weir;
  await node.start();
});
after(() => cluster?.stop());

test('before the finalization, a transfer ends them, and new ones skip a test', async () => {
  await gets(200, 'live', ofLive);
  await gets(200, lesson, ofLesson);
  await gets(200, 'live', ofGiven, 'given');
  await cluster.admin('POST', '/api/admin/channels/given', { owner: 'mara' });
  await gets(403, 'live', ofGiven, 'given');
  const newer = await sign(mara);
  await choose('live', TEAM);
  await gets(403, 'live', newer);
  await choose('live', CLASS);
  assert.equal(await isDraft(), true);
  assert.match((await mara.ask('POST', '/alerts/address', {})).message, /finalize/);
  assert.match((await mara.ask('PUT', '/alerts/sounds/tip', Buffer.from('x'))).message, /finalize/);
  assert.equal((await mara.ask('PUT', '/settings', { alert_tip: 'sound=coin' })).status, 503);
});

test('afterwards, they cover wider audiences and no narrower one', async () => {
  await cluster.cli('cluster', 'finalize');
  await reachRules(15);
  assert.equal(await isDraft(), true);
  await gets(403, lesson, ofLive);
  for (const [id, ticket] of Object.entries({ live: ofLive, [lesson]: ofLesson })) {
    await gets(200, id, ticket);
    await choose(id, TEAM);
    await gets(403, id, ticket);
    await choose(id, LARGER);
    await gets(200, id, ticket);
  }
});
