// Kept originals count against each storage limit, and no limit drops them.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Cluster } from '../lib/cluster.mjs';
import { SMALL } from '../lib/recording.mjs';
import { makeFile, MIB, padded, TUS, TWO_TRACKS, uploader } from '../uploads/upload.mjs';

const LENGTH = 2 * MIB;
let cluster, mara, id;

before(async () => {
  cluster = await Cluster.start(`${SMALL}media.ladder = none\nmedia.retain_gib = 1`, undefined, 1);
  mara = await uploader(cluster, 'mara');
  await setBudget('2');
  id = await mara.send(padded(await makeFile(cluster.dir, 'two.mp4', TWO_TRACKS), LENGTH));
});
after(() => cluster?.stop());

const setBudget = (mib) => cluster.admin('PUT', '/api/admin/site/settings', { account_mib: mib });

async function errorFor(length) {
  const response = await mara.request('POST', '', { ...TUS, 'upload-length': length });
  const { error, upload } = await response.json();
  if (upload) await mara.request('DELETE', upload, TUS);
  return error;
}

test('an original that exceeds the budget stays, and stops further uploads', async () => {
  assert.ok((await mara.ended(id)).original);
  assert.equal(await errorFor(1), 'account_full');
  await setBudget('0');
});

test('the account and the channel show its bytes', async () => {
  const { bytes } = await cluster.admin('GET', '/api/admin/users/mara/storage');
  assert.ok(bytes > LENGTH);
  assert.equal((await mara.must('GET', '/storage')).bytes, bytes);
});

test("it counts against the site's limit, even if one account owns all video", async () => {
  assert.equal(await errorFor(768 * MIB - LENGTH + 1), 'site_full');
});

test("it counts against the channel's quota in the trash too", async () => {
  await cluster.admin('PUT', '/api/admin/channels/mara/storage', { quota_mib: 3 });
  await mara.must('PUT', `/trash/${id}`);
  assert.equal(await errorFor(MIB + 1), 'quota');
  assert.equal(await errorFor(MIB), undefined);
  assert.ok((await mara.must('GET', '/storage')).trash_bytes > LENGTH);
});
