// A site's own settings, names and pictures in a backup: at its end, and at an earlier time.
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { Member, OPEN_SITE, PASSWORD } from '../lib/members.mjs';
import { Backup } from '../lib/restore.mjs';
import { picture } from '../lib/room.mjs';

const SETTINGS = '/api/admin/site/settings';
const MARA = '/api/channels/mara';
const LONGEST_PAGE = 'Be kind. \n'.repeat(4800);
const folder = mkdtempSync(join(process.env.WEIR_E2E_DIR ?? tmpdir(), 'weir-own-'));
let original, backup, time, mara;

async function upload(path, body) {
  const headers = { 'X-Weir-Secret': original.secret };
  const options = { method: 'PUT', headers, body };
  const answer = await original.nodes[0].fetch(`/api/admin/site/${path}`, options);
  assert.equal(answer.status, 200, await answer.text());
}

async function beforeTheTime() {
  await until('the newest fold rules', () => original.admin('PUT', SETTINGS, { name: 'Then' }));
  await upload('logo', picture(1));
  await upload('pages/terms', LONGEST_PAGE);
  mara = await Member.join(original, 'mara', { consent: true });
  await mara.must('POST', '/api/channels', {});
  await mara.must('PUT', '/api/me/shown-name', { shown_name: 'マラ' });
  await mara.must('PUT', '/api/me/language', { language: 'ja' });
  await mara.must('PUT', '/api/me/payout', { details: 'Old bank', password: PASSWORD });
  await mara.must('PUT', `${MARA}/address`, { address: 'tides' });
  await mara.must('PUT', `${MARA}/artwork/banner`, picture(2));
  await mara.must('PUT', `${MARA}/artwork/offline`, picture(3));
}

async function afterTheTime() {
  await original.admin('PUT', SETTINGS, { name: 'Later' });
  await mara.must('PUT', '/api/me/shown-name', { shown_name: 'Mara Öst' });
  await mara.must('PUT', '/api/me/payout', { details: 'New bank', password: PASSWORD });
  await mara.must('PUT', `${MARA}/address`, { address: 'waves' });
  await mara.must('DELETE', `${MARA}/artwork/banner`);
  await mara.must('PUT', `${MARA}/audience`, { audience: 'invited' });
}

before(async () => {
  original = await Cluster.start(OPEN_SITE, folder, 1, { plain: 'the restored sites have TLS' });
  await beforeTheTime();
  backup = await Backup.make(original, folder);
  await backup.pass();
  time = new Date();
  await afterTheTime();
  await backup.pass();
  await original.stop();
});
after(async () => {
  await original?.stop();
  rmSync(folder, { recursive: true, force: true });
});

/** Checks what both restores have in common, and returns the rest. */
async function restore(t, args) {
  const restored = await backup.restore({ nodes: 1, args });
  t.after(() => restored.stop());
  const [node] = restored.nodes;
  mara.cluster = restored;
  const { settings } = await node.json('/api/site');
  assert.equal((await node.get(settings.logo)).headers.get('content-type'), 'image/webp');
  assert.equal((await node.json('/api/site/pages/terms')).text, LONGEST_PAGE);
  assert.equal((await node.fetch(MARA)).status, 403);
  for (const address of ['tides', 'waves']) {
    assert.equal((await node.json(`/api/addresses/${address}`)).channel, 'mara');
  }
  const data = await mara.must('GET', '/api/me/export');
  assert.equal(data.payout.details, 'New bank');
  assert.match(data.consent.terms, /^[0-9a-f]{64}$/);
  assert.equal((await mara.must('GET', '/api/me')).language, 'ja');
  const channel = await mara.must('GET', MARA);
  assert.deepEqual(Object.keys(channel.artwork), ['offline']);
  await restored.cli('replay', '--verify');
  return [settings.name, channel.owner_shown_name, channel.address];
}

test('the end of a backup has the settings, names and pictures', async (t) => {
  assert.deepEqual(await restore(t, []), ['Later', 'Mara Öst', 'waves']);
});

test('an earlier time keeps later protection, removals and payout details', async (t) => {
  assert.deepEqual(await restore(t, ['--time', time.toISOString()]), ['Then', 'マラ', 'tides']);
});
