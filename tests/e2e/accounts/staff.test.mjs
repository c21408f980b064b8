// The staff stops an abuser; what a user owns is exported and erased; the gate applies to tips.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { inspect, launch, openAs, openPage } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { Member, OPEN_SITE, PASSWORD } from '../lib/members.mjs';
import { statusOf, stream } from '../lib/recording.mjs';
import { picture } from '../lib/room.mjs';
import { totp } from '../lib/totp.mjs';

let cluster, browser, sam;
before(async () => {
  cluster = await Cluster.start(OPEN_SITE, undefined, 3, { https: true });
  browser = await launch();
  sam = await Member.streamer(cluster, 'sam');
  await cluster.admin('PUT', '/api/admin/users/sam/role', { role: 'staff' });
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

async function everywhere(path, status) {
  for (const node of cluster.nodes)
    await until(`${status} for ${path}`, async () => (await statusOf(node, path)) === status);
}

async function goLive(t, owner) {
  const { stream_key: key } = await owner.must('POST', `/api/channels/${owner.name}/key`);
  const encoder = stream(cluster.nodes[1], key, 90, { burst: 12, rate: 1 });
  t.after(() => encoder.kill());
  const clip = await until('a clip', () =>
    owner.must('POST', `/api/channels/${owner.name}/clips`, { title: 'Mine', seconds: 6 }),
  );
  return { key, encoder, clip, broadcast: clip.broadcast };
}

async function act(page, control, reason) {
  await control.click();
  await page.getByRole('dialog').getByLabel('Reason').fill(reason);
  await page.getByRole('dialog').getByLabel('Reason').press('Enter');
  await page.getByRole('dialog').waitFor({ state: 'detached' });
}

test('from a report, the staff removes video and suspends its owner', async (t) => {
  const [mara, lou] = [await Member.streamer(cluster, 'mara'), await Member.join(cluster, 'lou')];
  await mara.must('PUT', '/api/me/picture', picture(1));
  const { key, encoder, clip, broadcast } = await goLive(t, mara);
  await lou.must('POST', '/api/reports', {
    channel: 'mara',
    clip: clip.clip,
    reason: 'A stolen clip',
  });
  for (const [person, reason] of [
    [lou, 'Not her film'],
    [sam, 'It is mine'],
  ])
    await person.must('POST', '/api/reports', { channel: 'mara', broadcast, reason });
  const page = await openAs(t, browser, cluster.nodes[0], sam, '/-/admin/reports');
  const report = page.getByRole('listitem').filter({ hasText: 'Not her film' });
  await report.getByText('It is mine').waitFor();
  await report.getByRole('button', { name: 'End the broadcast' }).waitFor();
  await inspect(page, 'reports');
  await act(page, page.getByRole('button', { name: 'Remove the clip' }), 'Copyright');
  await everywhere(clip.playlist, 404);

  await report.getByRole('button', { name: 'More for mara' }).click();
  await act(page, report.getByText('Suspend the user'), 'Again <b>and</b> again');
  await encoder.done;
  const paths = [
    '/mara',
    '/mara/feed.atom',
    '/api/channels/mara',
    '/api/channels/mara/broadcasts',
    '/api/users/mara/picture',
    `/hls/mara/vod/${broadcast}.m3u8`,
    `/hls/mara/${broadcast}/source/seg-0.m4s`,
  ];
  for (const path of paths) await everywhere(path, 404);
  for (const path of ['/api/streams', '/api/channels', '/api/search?q=mara']) {
    await until(
      path,
      async () => !JSON.stringify(await cluster.nodes[2].json(path)).includes('"mara"'),
    );
  }
  await stream(cluster.nodes[2], key, 5).done;
  assert.match(
    readFileSync(cluster.nodes[2].log, 'utf8'),
    /publish_refused.*suspended by the staff/,
  );

  for (const path of paths.filter((one) => /^\/(hls|api\/channels)\//.test(one))) {
    const ask = ({ cookie }) => cluster.nodes[1].fetch(path, { headers: { cookie } });
    const [own, other] = [await ask(sam), await ask(lou)];
    assert.deepEqual(
      [own.status, own.headers.get('cache-control'), other.status],
      [200, 'private, no-store', 404],
      path,
    );
  }
  const appeal = await openAs(t, browser, cluster.nodes[0], sam, `/mara/vod/${broadcast}`);
  await until('a picture', () =>
    appeal.locator('video').evaluate((video) => video.readyState >= 2),
  );
  await appeal.close();

  await openPage(page, 'actions');
  await page.getByText('Again <b>and</b> again').waitFor();
  await inspect(page, 'actions');
  await act(page, page.getByRole('button', { name: 'Restore the user' }), 'An appeal');
  for (const path of paths) await everywhere(path, 200);
  await mara.must('GET', '/api/me');
  await openPage(page, 'reports');
  await act(page, report.getByRole('button', { name: 'Remove the recording' }), 'Copyright');
  await everywhere(`/hls/mara/vod/${broadcast}.m3u8`, 404);
  await openPage(page, 'channels');
  await page.getByRole('button', { name: 'More for mara' }).waitFor();
  await inspect(page, 'channels');
  const { actions } = await sam.must('GET', '/api/admin/actions');
  assert.deepEqual(
    actions.slice(0, 4).map((a) => `${a.by} ${a.action} ${a.reason}`),
    [
      'sam remove_broadcast Copyright',
      'sam restore_user An appeal',
      'sam suspend_user Again <b>and</b> again',
      'sam remove_clip Copyright',
    ],
  );
});

test('the staff keeps the rights in its own channels, and has no others', async () => {
  await sam.must('POST', '/api/channels/sam', { title: 'Rivers' });
  await sam.must('GET', '/api/channels/sam/earnings');
  await Member.streamer(cluster, 'olga');
  await cluster.admin('PUT', '/api/admin/users/olga/role', { role: 'operator' });
  await until(
    'the role',
    async () =>
      (await sam.ask('PUT', '/api/admin/channels/olga/suspension', { reason: '\u0007' })).status ===
      403,
  );
  for (const [method, path] of [
    ['POST', '/api/channels/olga/key'],
    ['PUT', '/api/admin/users/sam/suspension'],
    ['DELETE', '/api/admin/channels/olga'],
    ['DELETE', '/api/admin/users/olga/factor'],
  ]) {
    assert.equal((await sam.ask(method, path, {})).status, 403, path);
  }
});

test('an operator adds and revokes a relay on the page; the staff may not', async (t) => {
  const body = { name: 'mine', public: 'relay.example.org' };
  assert.equal((await sam.ask('POST', '/api/admin/relays', body)).status, 403);
  const otto = await Member.join(cluster, 'otto');
  await cluster.admin('PUT', '/api/admin/users/otto/role', { role: 'operator' });
  const page = await openAs(t, browser, cluster.nodes[0], otto, '/-/admin/relays');
  const dialog = page.getByRole('dialog');
  await page.getByRole('button', { name: 'Add a relay' }).click();
  await dialog.getByLabel('Name').fill('Fra-1');
  await dialog.getByLabel('Public URL').fill('fra-1.example.org');
  await dialog.getByLabel('Public URL').press('Enter');
  assert.match(await dialog.getByLabel('Token', { exact: true }).inputValue(), /^wr_fra-1_/);
  assert.match(
    await dialog.getByLabel('Command', { exact: true }).inputValue(),
    /^weir relay --cluster https:\S+ --token-file \S+ --https :443 --acme fra-1.example.org$/,
  );
  await page.keyboard.press('Escape');
  const card = page.getByRole('article').filter({ hasText: 'https://fra-1.example.org' });
  await card.getByText('Down').waitFor();
  await inspect(page, 'relays');
  await act(page, card.getByRole('button', { name: 'Revoke the relay' }), 'A trial');
  await page.getByText('There is no relay.').waitFor();
});

test('bans, filters and modes apply to tips and clips, before and after the payment', async (t) => {
  const [nia, rook] = [await Member.streamer(cluster, 'nia'), await Member.join(cluster, 'rook')];
  const rooms = await Promise.all(cluster.nodes.map((node) => nia.chat(t, 'nia', node)));
  const [room] = rooms;
  const set = async (setting, value) => {
    const { offset } = await room.must('set', { setting, value });
    await Promise.all(rooms.map((r) => r.sees('setting', { offset })));
  };
  const tip = (text) => rook.order('nia', 'tip', { minor: 100, text });
  const [filteredLater, bannedLater] = [await tip('a\tturnip\r\n'), await tip('from the ban')];
  await room.must('filter', { pattern: 'turnip', action: 'block' });
  await room.must('filter', { pattern: 'parsnip', action: 'hold' });
  await set('no_links', 1);
  const refusals = {
    'a turniр': 'filtered',
    'a parsnip': 'filtered',
    '192.0.2.7/free': 'no_links',
    'a\u0007': 'malformed',
  };
  for (const [text, error] of Object.entries(refusals)) {
    assert.equal((await tip(text)).error, error, text);
    if (error !== 'malformed')
      assert.equal(
        (await rook.ask('POST', '/api/channels/nia/clips', { title: text })).error,
        error,
        text,
      );
  }
  await filteredLater.pay();
  assert.equal((await room.sees('notice')).text, 'rook tipped 1.00 EUR');
  for (const mode of ['subscribers_only', 'followers_only', 'emotes_only', 'paused']) {
    await set(mode, 1);
    assert.equal((await tip('Hello')).error, mode);
    assert.equal((await tip('')).status, 200);
    await set(mode, 0);
  }
  await room.must('ban', { user: 'rook' });
  await Promise.all(rooms.map((r) => r.sees('ban')));
  await bannedLater.pay();
  await (await sam.order('nia', 'tip', { minor: 200, text: 'The last' })).pay();
  await room.sees('notice', { user: 'sam' });
  assert.deepEqual(
    room
      .events()
      .filter((e) => e.type === 'notice')
      .map((e) => e.user),
    ['rook', 'sam'],
  );
  assert.equal((await nia.must('GET', '/api/channels/nia/earnings/entries')).entries.length, 3);
});

test('a resume has no deleted text, and needs an offset that exists', async (t) => {
  const kim = await Member.streamer(cluster, 'kim');
  const room = await kim.chat(t, 'kim');
  const { offset } = await room.send('4 Invented Lane');
  await room.must('delete', { offset });
  const reader = await kim.chat(t);
  reader.say({ type: 'join', room: 'kim', after: offset - 1 });
  assert.equal((await reader.sees('message', { offset })).text, '');
  const lost = await kim.chat(t);
  lost.say({ type: 'join', room: 'kim', after: offset + 1_000_000 });
  assert.equal((await lost.sees('joined')).resumed, false);
  await room.send('Still here');
  await lost.sees('message', { text: 'Still here' });
  assert.equal((await room.ask('ban', { user: 'mistyped', must_exist: true })).code, 'not_found');
  assert.equal((await room.ask('ban', { user: 'known_spammer' })).type, 'ack');
});

test("a suspended follower's name leaves the channel's activity", async () => {
  const owner = await Member.streamer(cluster, 'wren');
  const follower = await Member.join(cluster, 'an_insult');
  const newest = async () => (await owner.must('GET', '/api/channels/wren/activity')).activity[0];
  await follower.must('PUT', '/api/channels/wren/follow');
  await until('the follow', async () => (await newest()).user === 'an_insult');
  await cluster.admin('PUT', '/api/admin/users/an_insult/suspension', { reason: 'The name' });
  await until('no name', async () => !JSON.stringify(await newest()).includes('an_insult'));
});

test('what a user owns is exported and deleted; the channel is given away empty', async (t) => {
  const [dora, host] = [
    await Member.streamer(cluster, 'dora'),
    await Member.streamer(cluster, 'host'),
  ];
  const room = await dora.chat(t, 'dora');
  await goLive(t, host);
  const clip = await dora.must('POST', '/api/channels/host/clips', {
    title: 'Quist saw this',
    seconds: 6,
  });
  await dora.must('POST', '/api/channels/dora', { description: 'Quist paints' });
  await dora.must('PUT', '/api/channels/dora/goal', {
    title: 'Rent for Quist',
    minor: 5000,
    currency: 'eur',
  });
  await dora.must('POST', '/api/reports', { channel: 'host', reason: 'Too loud' });
  await room.must('pin', { target: (await room.send('Write to Quist')).offset });
  await room.must('color', { color: '#123abc' });
  await host.must('PUT', '/api/channels/host/roles/dora', { role: 'vip' });
  await host.must('PUT', '/api/channels/host/bans/dora', { reason: 'Spoilers' });
  await host.must('POST', '/api/reports', { channel: 'dora', user: 'dora', reason: 'About her' });
  await (await host.order('dora', 'tip', { minor: 10_000 })).pay();
  const wanted = [
    'Quist saw this',
    'Quist paints',
    'Rent for Quist',
    'Too loud',
    '#123abc',
    '"vip"',
    'Spoilers',
    'live_email',
  ];
  await until('the export', async () => {
    const text = String((await dora.must('GET', '/api/me/export')).data);
    return wanted.every((word) => text.includes(word));
  });

  await until('the tip', async () => {
    const { owed } = await dora.askOf(cluster.nodes[0], 'GET', '/api/channels/dora/earnings');
    return owed.eur.minor > 0;
  });
  const page = await openAs(t, browser, cluster.nodes[0], dora, '/-/account');
  await page.use('Delete the account');
  await page.getByRole('dialog').getByText('owes you €70.00').waitFor();
  await inspect(page, 'deletion');
  await page.getByRole('dialog').locator('[name=name]').fill('dora');
  await page.getByRole('dialog').locator('[name=password]').fill(PASSWORD);
  await page.keyboard.press('Enter');
  await page.waitForURL((url) => url.pathname === '/');
  await everywhere(clip.playlist, 404);
  assert.deepEqual((await host.must('GET', '/api/channels/host/roles')).roles, []);
  const { reports } = await sam.must('GET', '/api/admin/reports');
  assert.deepEqual(reports.find((r) => r.reason === 'Too loud').by, []);
  assert.ok(reports.some((r) => r.reason === 'About her'));

  await cluster.cli('channel', 'owner', 'dora', 'host', '--reason', 'Agreed');
  const again = await until('the room', () => host.chat(t, 'dora'));
  const left = [
    await again.must('state'),
    await cluster.nodes[0].json('/api/channels/dora'),
    await cluster.nodes[0].json('/api/channels/dora/goal'),
  ];
  again.say({ type: 'history', room: 'dora' });
  assert.doesNotMatch(JSON.stringify([left, await again.sees('history')]), /Quist/);
  await again.must('send', { text: 'Quist was here' });
  const trial = await again.must('try_filter', { pattern: 'quist' });
  assert.deepEqual(
    trial.items.map(({ text }) => text),
    ['Quist was here'],
  );
  assert.deepEqual((await host.must('GET', '/api/me')).channels.sort(), ['dora', 'host']);
});

test('the page sets up a second factor with a QR code, and shows the recovery codes', async (t) => {
  const pia = await Member.join(cluster, 'pia');
  const page = await openAs(t, browser, cluster.nodes[0], pia, '/-/account/security', {
    viewport: { width: 390, height: 844 },
  });
  await page.use('Set up');
  await page.getByRole('dialog').locator('[name=password]').fill(PASSWORD);
  await page.keyboard.press('Enter');
  await page.getByRole('img', { name: 'QR code' }).waitFor();
  await inspect(page, 'factor');
  await page
    .getByLabel('Code', { exact: true })
    .fill(totp(await page.getByRole('dialog').locator('input[readonly]').inputValue(), Date.now()));
  await page.keyboard.press('Enter');
  const code = await page
    .getByRole('list', { name: 'Recovery codes' })
    .getByRole('listitem')
    .first()
    .innerText();
  await inspect(page, 'recovery');
  await new Member(cluster).must('POST', '/api/login', { name: 'pia', password: PASSWORD, code });
});
