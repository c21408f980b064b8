// A channel setting from the form and the command to a viewer, with the chat rules as the example.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { chatLoaded, inspect, launch, openAs } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { account, openRoom } from '../lib/room.mjs';

let cluster, browser;
before(async () => {
  cluster = await Cluster.start('chat.rate_ms = 0');
  browser = await launch();
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

async function everywhere(channel, rules) {
  for (const node of cluster.nodes) {
    const stored = async () => (await node.json(`/api/channels/${channel}`)).settings.chat_rules;
    await until(`the rules at ${node.name}`, async () => (await stored()) === rules);
  }
}

async function setRules(channel, typed, stored = typed) {
  await until('the newest fold rules', () =>
    cluster.cli('channel', 'set', channel, 'chat_rules', typed),
  );
  await everywhere(channel, stored);
}

test('a viewer sees the rules before the first message, and again after a change', async (t) => {
  const { owner, guest } = await openRoom(t, cluster, 'mara');
  const [first, second] = cluster.nodes;
  await setRules('mara', '');
  const rules = '1. Be <b>kind</b>\n2. No spoilers 🐈';
  const studio = await openAs(t, browser, first, owner, '/-/go-live/mara/chat');
  await studio.getByLabel('Chat rules').fill(`${rules}\n`);
  await studio.use('Save');
  await everywhere('mara', rules);

  const page = await openAs(t, browser, second, await guest('teo'), '/mara');
  const box = page.getByLabel('Message', { exact: true });
  const shown = page.getByRole('region', { name: 'Chat rules' });
  await chatLoaded(page);
  await box.pressSequentially('Hello');
  assert.equal(await shown.locator('p').innerText(), rules);
  await inspect(page, 'chat-rules');
  await page.use('I have read them');
  await shown.waitFor({ state: 'detached' });
  await page.keyboard.press('Enter');
  await owner.sees('message', { text: 'Hello' });
  assert.equal(await shown.count(), 0);

  await setRules('mara', 'English only');
  await box.blur();
  await box.pressSequentially('Hello again');
  assert.equal(await shown.locator('p').innerText(), 'English only');
});

test('settings take texts as people type them, and refuse others without a change', async (t) => {
  const { owner } = await openRoom(t, cluster, 'noor');
  const put = async (person, body) => {
    const answer = await person.api('PUT', '/api/channels/noor/settings', body);
    return { status: answer.status, ...(await answer.json()) };
  };
  await setRules('noor', ' \r\nOne\r\n\r\nTwo\rThree\t!\r\n', 'One\n\nTwo\nThree !');
  await cluster.cli('channel', 'set', 'noor', 'placeholder', 'ON');
  assert.match(await cluster.cli('channel', 'get', 'noor'), /^chat_rules +One$/m);
  for (const wrong of ['é'.repeat(1001), 'a\u0007', 5]) {
    const answer = await put(owner, { placeholder: false, chat_rules: wrong });
    assert.equal(answer.status, 400);
    assert.match(answer.message, /chat_rules/);
  }
  assert.match((await put(owner, { chat_rule: '' })).message, /no such setting/);
  assert.equal((await put(await account(cluster, 'stranger'), { chat_rules: '' })).status, 403);
  const editor = await account(cluster, 'editor');
  await owner.must('role', { user: 'editor', role: 'editor' });
  assert.equal((await put(editor, { placeholder: false })).status, 403);
  await cluster.cli('channel', 'set', 'noor', 'languages', 'None');
  const changed = await until('the right', async () => {
    const answer = await put(editor, { placeholder: true, chat_rules: 'é'.repeat(1000) });
    return answer.status === 200 && answer.settings.placeholder && answer;
  });
  assert.equal(changed.settings.chat_rules.length, 1000);
  const open = await cluster.nodes[0].json('/api/channels/noor');
  const tiers = ['tier1_name', 'tier2_name', 'tier3_name'];
  assert.deepEqual(Object.keys(open.settings), ['chat_rules', ...tiers, 'chat_off']);
  const exported = await (await owner.api('GET', '/api/me/export')).text();
  assert.ok(exported.includes('é'.repeat(1000)));
});
