// Owners and operators manage webhooks on the page.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { inspect, launch, openAs } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { Member, OPEN_SITE } from '../lib/members.mjs';
import { signUpReady } from '../lib/people.mjs';
import { Receiver } from './receiver.mjs';

const PHONE = { viewport: { width: 390, height: 844 } };

let cluster, receiver, browser;
before(async () => {
  receiver = await Receiver.open();
  const config = `${OPEN_SITE}\nwebhooks.hosts = ${receiver.host}`;
  cluster = await Cluster.start(config, undefined, 1, { https: true });
  await signUpReady(cluster);
  browser = await launch();
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
  receiver?.close();
});

test('an owner adds a webhook, tests it, repeats a delivery and removes it', async (t) => {
  const mara = await Member.streamer(cluster, 'mara');
  const hook = receiver.newHook();
  const page = await openAs(t, browser, cluster.nodes[0], mara, '/-/go-live/mara/webhooks', PHONE);
  const dialog = page.getByRole('dialog');
  await page.use('Add a webhook');
  await dialog.getByLabel('Webhook URL').fill(hook.url);
  await dialog.getByLabel('Clip').uncheck();
  await inspect(page, 'webhooks-add');
  await dialog.getByRole('button', { name: 'Add', exact: true }).click();
  hook.secret = await dialog.getByLabel('Signing secret', { exact: true }).inputValue();
  await page.keyboard.press('Escape');

  hook.answer = (count) => (count === 1 ? 503 : 200);
  const card = page.getByRole('article');
  await page.use('Send a test');
  await card.getByText('Failed · HTTP 503').waitFor();
  assert.doesNotMatch(await card.innerText(), /Clip/);
  await page.use('Send again');
  await card.getByText('Delivered · HTTP 200 · Attempts: 2').waitFor();
  assert.deepEqual([hook.requests.length, hook.messages[0].type], [2, 'webhook.test']);
  await (await Member.join(cluster, 'teo')).must('PUT', '/api/channels/mara/follow');
  await card.getByRole('listitem').getByText('New follower').waitFor();
  await inspect(page, 'webhooks');
  await page.use('Remove');
  await card.waitFor({ state: 'detached' });
});

test('an operator adds a webhook for reports in the format of Slack', async (t) => {
  const boss = await Member.join(cluster, 'boss');
  await cluster.admin('PUT', '/api/admin/users/boss/role', { role: 'operator' });
  const hook = receiver.newHook();
  const page = await openAs(t, browser, cluster.nodes[0], boss, '/-/admin/webhooks');
  const dialog = page.getByRole('dialog');
  await page.use('Add a webhook');
  await dialog.getByLabel('Webhook URL').fill(hook.url);
  await dialog.getByLabel('Format').selectOption('slack');
  assert.ok(await dialog.getByLabel('Report').isChecked());
  await dialog.getByRole('button', { name: 'Add', exact: true }).click();
  await dialog.waitFor({ state: 'detached' });
  await page.use('Send a test');
  const { body } = await until('the test', () => hook.requests[0]);
  assert.equal(JSON.parse(body).text, 'This webhook works');
});
