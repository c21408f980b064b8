// A chatter sees the host's invitation in the chat, and moderators see it in their log.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { launch, openAs } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { Member, OPEN_SITE } from '../lib/members.mjs';

const STAGE = '/api/channels/mara/stage';
let cluster, browser;

before(async () => {
  cluster = await Cluster.start(OPEN_SITE, undefined, 1);
  browser = await launch();
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

test('the chat shows the link to its user, and the log has what the host did', async (t) => {
  const [node] = cluster.nodes;
  const [mara, ivy] = [await Member.streamer(cluster, 'mara'), await Member.join(cluster, 'ivy')];
  const chat = await openAs(t, browser, node, ivy, '/dock/mara');
  await until('the chatter', async () =>
    (await mara.must('GET', '/api/channels/mara/chatters')).users.includes('ivy'),
  );
  const { url } = await mara.must('POST', `${STAGE}/links`, { user: 'ivy' });
  const { pathname, hash } = new URL(url);
  const link = chat.getByRole('link', { name: 'The host invites you to the stage' });
  assert.equal(await link.getAttribute('href'), pathname + hash);

  await mara.must('PATCH', STAGE, { open: true });
  const { id } = await ivy.must('POST', `${STAGE}/speakers`, { link: hash.slice(1), name: 'Ivy' });
  await mara.must('DELETE', `${STAGE}/speakers/${id}`);
  const desk = await openAs(t, browser, node, mara, '/-/moderate/mara');
  for (const text of ['Invited to the stage (ivy)', 'Removed from the stage (ivy)']) {
    const row = desk.getByRole('listitem').filter({ hasText: text });
    await row.waitFor();
    assert.equal(await row.getByRole('button').count(), 0, 'nothing to undo');
  }
});
