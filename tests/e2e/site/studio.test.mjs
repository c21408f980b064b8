// The chat and the test alert of Go live, and reports without an account.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { chatLoaded, inspect, launch, openAs } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { openRoom } from '../lib/room.mjs';

let cluster, browser;
before(async () => {
  cluster = await Cluster.start('chat.rate_ms = 0');
  browser = await launch();
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

test('the chat stands beside the preview, and below it on a phone', async (t) => {
  const { owner, guest } = await openRoom(t, cluster, 'mara');
  const page = await openAs(t, browser, cluster.nodes[0], owner, '/-/go-live/mara');
  await chatLoaded(page);
  const fan = await guest('fan');
  await fan.must('send', { text: 'are we live?' });
  await page.getByText('are we live?').waitFor();
  await page.getByLabel('Message', { exact: true }).pressSequentially('soon\n');
  await fan.sees('message', { text: 'soon' });
  const boxes = () => Promise.all(['.frame', '.chat'].map((s) => page.locator(s).boundingBox()));
  const [preview, chat] = await boxes();
  assert.ok(chat.y === preview.y && chat.x >= preview.x + preview.width);
  await inspect(page, 'studio');
  await page.setViewportSize({ width: 390, height: 844 });
  const [above, below] = await boxes();
  assert.ok(below.y >= above.y + above.height && below.x + below.width <= 390);
});

test('a test alert reaches the alerts page, and nothing else', async (t) => {
  const { owner, guest } = await openRoom(t, cluster, 'noor');
  const [first, second, third] = cluster.nodes;
  const viewer = await guest('teo');
  assert.equal((await viewer.ask('test_alert')).code, 'forbidden');
  const dock = await openAs(t, browser, third, viewer, '/dock/noor');
  await chatLoaded(dock);
  const alerts = await openAs(t, browser, second, undefined, '/-/alerts/noor?seconds=3');
  await alerts.waitForFunction(() => localStorage.getItem('weir.alerts.noor') !== null);
  await alerts.evaluate(() => {
    window.shown = new Set();
    const note = () => window.shown.add(document.querySelector('.alert')?.textContent);
    new MutationObserver(note).observe(document.body, { childList: true, subtree: true });
  });
  const shows = (text) =>
    until(text, () => alerts.evaluate((wanted) => window.shown.has(wanted), text));
  const studio = await openAs(t, browser, first, owner, '/-/go-live/noor/alerts');
  await studio.use('Send a test alert');
  await shows('This is a test alert');

  await owner.must('send', { text: 'afterwards' });
  await dock.getByText('afterwards').waitFor();
  assert.equal(await dock.locator('.lines li:not(.day)').count(), 1);
  const { activity } = await (await owner.api('GET', '/api/channels/noor/activity')).json();
  assert.deepEqual(activity, []);
  assert.deepEqual((await (await owner.api('GET', '/api/me/export')).json()).payments, []);
  await viewer.api('PUT', '/api/channels/noor/follow');
  await shows('teo follows you');
});

test('a visitor reports a channel, within limits', async (t) => {
  await openRoom(t, cluster, 'quay');
  const [node, other] = cluster.nodes;
  const report = async (body, headers) => {
    const request = { method: 'POST', body: JSON.stringify(body), headers };
    const answer = await fetch(`${other.http}/api/reports/anonymous`, request);
    await answer.text();
    return answer.status;
  };
  const about = { channel: 'quay', reason: 'again' };
  await until('the newest rules', async () => (await report(about)) === 201);
  const page = await openAs(t, browser, node, undefined, '/quay');
  await page.locator('.acts').getByRole('button', { name: 'Report' }).click();
  await page.getByRole('dialog').getByRole('textbox').pressSequentially('a scam\n');
  await page.getByRole('dialog').waitFor({ state: 'detached' });
  const { reports } = await cluster.admin('GET', '/api/admin/reports');
  assert.deepEqual(
    reports.map((r) => [r.channel, r.count, r.by, r.reasons.sort()]),
    [['quay', 2, [], ['a scam', 'again']]],
  );
  assert.equal(await report({ ...about, user: 'quay' }), 400);
  assert.equal(await report({ ...about, channel: 'nowhere' }), 404);
  assert.equal(await report(about, { origin: 'https://elsewhere.example' }), 403);
  let accepted = 2;
  while (accepted < 70 && (await report(about)) === 201) accepted++;
  assert.equal(await report(about), 429);
  assert.ok(accepted > 50 && accepted <= 60, `${accepted} were accepted`);
  await cluster.admin('DELETE', `/api/admin/reports/${reports[0].id}`, {});
  assert.deepEqual((await cluster.admin('GET', '/api/admin/reports')).reports, []);
});

test('only a reader of a protected chat can report a message from it', async (t) => {
  const { owner, guest } = await openRoom(t, cluster, 'lesson');
  const { offset } = await owner.must('send', { text: 'for the class' });
  const stranger = await guest('stranger');
  const choice = { audience: 'password', password: 'open sesame' };
  const post = (path, body) => stranger.api('POST', path, body);
  assert.ok((await owner.api('PUT', '/api/channels/lesson/audience', choice)).ok);
  const ticket = await until('a ticket', async () => {
    const answer = await post('/api/channels/lesson/ticket', { password: choice.password });
    return (await answer.json()).ticket;
  });
  const report = { channel: 'lesson', offset, reason: 'chat' };
  assert.equal((await post('/api/reports', report)).status, 403);
  assert.equal((await post('/api/reports', { ...report, ticket })).status, 201);
});

test('neither a reply nor a report shows what was written for an earlier audience', async (t) => {
  const { owner, guest } = await openRoom(t, cluster, 'trial');
  const choose = async (audience) =>
    assert.ok((await owner.api('PUT', '/api/channels/trial/audience/live', { audience })).ok);
  await choose('invited');
  const { offset } = await owner.must('send', { text: 'Zanzibar' });
  await choose('public');
  const visitor = await guest('visitor');
  await visitor.ask('send', { text: 'what was that?', reply_to: offset });
  await visitor.must('send', { text: 'hello' });
  await visitor.sees('message', { text: 'hello' });
  assert.doesNotMatch(JSON.stringify(await visitor.must('history', {})), /Zanzibar/);
  assert.ok(
    (await visitor.api('POST', '/api/reports', { channel: 'trial', offset, reason: 'x' })).ok,
  );
  const { reports } = await (await visitor.api('GET', '/api/me/export')).json();
  assert.equal(reports[0].user, '');
});
