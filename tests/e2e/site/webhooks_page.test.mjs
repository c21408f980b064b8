// Owners and operators manage webhooks on the page.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { inspect, launch, openAs } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { Member, OPEN_SITE } from '../lib/members.mjs';
import { signUpReady } from '../lib/people.mjs';
import { HANG, Receiver } from './receiver.mjs';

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

/** A channel whose webhook has one event, and responds to it with this status. */
async function deliverWith(status, channel, follower) {
  await cluster.channel(channel);
  const post = (path, body) => cluster.admin('POST', path, body);
  const hook = await receiver.register(post, `/api/channels/${channel}/webhooks`);
  hook.answer = () => status;
  await follower.must('PUT', `/api/channels/${channel}/follow`);
}

function webhookTask(channel, what, isWanted) {
  return until(`a ${what} task of ${channel}`, async () => {
    const list = await cluster.cli('tasks', '--json', '--kind', 'webhook', '--channel', channel);
    return JSON.parse(list).tasks.find(isWanted);
  });
}

test('the command, the metrics and the page show a failing and a running task', async (t) => {
  const [node] = cluster.nodes;
  const olga = await Member.join(cluster, 'olga');
  assert.equal((await olga.ask('GET', '/api/admin/tasks')).status, 403);
  await cluster.admin('PUT', '/api/admin/users/olga/role', { role: 'operator' });
  const page = await openAs(t, browser, node, olga, '/-/admin/tasks', PHONE);
  const rows = page.locator('#tasks').getByRole('listitem');
  const isCounted = (name) => until(name, async () => (await node.metric(name)) > 0);

  await deliverWith(500, 'broken', olga);
  const failing = await webhookTask('broken', 'failing', (task) => task.next_attempt_ms !== null);
  assert.deepEqual([failing.phase, failing.node], ['waiting', node.name]);
  assert.ok(failing.failures > 0);
  assert.equal(failing.error, 'the receiver responded with status 500');
  assert.match(await cluster.cli('tasks'), /^webhook +broken .*, last error: /m);
  await isCounted('weir_tasks_failing{kind="webhook"}');
  await isCounted('weir_task_runs_total{kind="webhook",result="failed"}');
  await rows.filter({ hasText: 'broken' }).getByText('Failures:').waitFor();

  await deliverWith(HANG, 'silent', olga);
  const running = await webhookTask('silent', 'running', (task) => task.phase === 'running');
  assert.ok(running.waits_for && running.run_ms !== null);
  await isCounted('weir_tasks{kind="webhook",phase="running"}');
  await page.getByLabel('Name of a channel').fill('silent');
  await rows.filter({ hasText: 'broken' }).waitFor({ state: 'detached' });
  await rows.filter({ hasText: 'silent' }).getByText('Running').waitFor();
  await inspect(page, 'tasks');

  await assert.rejects(cluster.cli('tasks', '--kind', 'unknown'), /kind/);
});
