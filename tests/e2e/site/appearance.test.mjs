// Display names, a channel's pictures and addresses, and recordings' titles, on nodes and a relay.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { after, before, test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { SMALL, bytesOf, statusOf, stream, studio } from '../lib/recording.mjs';
import { Relay } from '../lib/relay.mjs';
import { account, openRoom, picture } from '../lib/room.mjs';

let cluster, relay;
before(async () => {
  cluster = await Cluster.start(SMALL);
  relay = await Relay.start(cluster);
});
after(async () => {
  await relay?.kill();
  await cluster?.stop();
});

/** Repeats the request while the cluster is not ready for it. */
function ask(person, method, path, body) {
  return until(`${method} ${path}`, async () => {
    const answer = await person.api(method, path, body);
    return answer.status !== 503 && { status: answer.status, ...(await answer.json()) };
  });
}

async function everywhere(what, holds) {
  for (const node of [...cluster.nodes, relay]) await until(what, () => holds(node));
}

const setName = (person, name) => ask(person, 'PUT', '/api/me/shown-name', { shown_name: name });

async function nameIsKnown(channel, name) {
  await everywhere('the name', async (node) => {
    return (await node.json(`/api/channels/${channel}`)).owner_shown_name === name;
  });
}

const staffActions = async () =>
  (await cluster.admin('GET', '/api/admin/actions')).actions.map((a) => a.action);

test('a display name takes any script, and nothing that hides or misleads', async () => {
  const user = await account(cluster, 'names');
  const accepted = [
    [' 山田\u3000 太郎 ', '山田 太郎'],
    ['Zoe\u0308', 'Zo\u00eb'],
    ['علی\u200cرضا', 'علی\u200cرضا'],
    ['🐈'.repeat(32), '🐈'.repeat(32)],
    ['  ', ''],
  ];
  for (const [typed, stored] of accepted)
    assert.equal((await setName(user, typed)).shown_name, stored);
  const refused = [
    'a\u202eb',
    'a\u2066b',
    'a\u200fb',
    'a\nb',
    '\u3164',
    '\u200d',
    'x'.repeat(33),
    'Ann \uff20admin',
    'https://example.org',
    `a${'\u0316'.repeat(9)}`,
  ];
  for (const typed of refused) assert.equal((await setName(user, typed)).status, 400, typed);
});

test('the name ends with the account', async () => {
  await setName(await account(cluster, 'gone'), 'Gone Girl');
  const listed = async () => {
    const { users } = await cluster.admin('GET', '/api/admin/users');
    return users.find((user) => user.name === 'gone');
  };
  assert.equal((await listed()).shown_name, 'Gone Girl');
  await until('the deletion', () => cluster.admin('DELETE', '/api/admin/users/gone', {}));
  await until('the reuse', () => cluster.cli('user', 'reuse', 'gone'));
  assert.equal((await until('the new user', listed)).shown_name, undefined);
});

test('chat shows the name that has passed the filters, until it is erased', async (t) => {
  const { owner, guest, enter } = await openRoom(t, cluster, 'mara');
  const teo = await guest('teo');
  await cluster.admin('POST', '/api/admin/channels', { name: 'teo', owner: 'teo' });
  const far = await enter({}, {}, relay);
  let count = 0;
  const saysAs = (name) =>
    until(`a message as ${name}`, async () => {
      const text = `message ${count++}`;
      if ((await teo.send(text)).type !== 'ack') return false;
      const message = await far.sees('message', { text });
      return message.shown_name === name && message;
    });
  const stored = async () => {
    const { items } = await owner.must('history', { limit: 50 });
    return items.map((e) => e.shown_name).filter(Boolean);
  };
  await saysAs(undefined);

  await setName(teo, 'تيو <b>');
  const named = await saysAs('تيو <b>');
  assert.deepEqual([named.user, named.display_name], ['teo', 'teo']);
  await until('the history', async () => (await stored()).includes('تيو <b>'));
  assert.equal((await ask(teo, 'GET', '/api/me/export')).shown_name, 'تيو <b>');

  await owner.must('filter', { pattern: 'rude', action: 'block' });
  await setName(teo, 'So Rude');
  await nameIsKnown('teo', 'So Rude');
  await saysAs(undefined);
  assert.ok(!(await stored()).includes('So Rude'));

  await setName(teo, 'Kind');
  await saysAs('Kind');
  assert.equal((await ask(owner, 'DELETE', '/api/admin/users/teo/shown-name')).status, 403);
  await cluster.admin('DELETE', '/api/admin/users/teo/shown-name', { reason: 'a test' });
  await nameIsKnown('teo', undefined);
  await until('the erasure', async () => (await stored()).length === 0);
  assert.ok((await staffActions()).includes('remove_shown_name'));
});

test('lists follow a change of the name, and a recording can be renamed', async () => {
  const { owner, key, ask: askChannel } = await studio(cluster, 'noor');
  const [node] = cluster.nodes;
  const encoder = stream(node, key, 600, { rate: 1 });
  const listed = async (at) =>
    (await at.json('/api/streams')).streams.find((s) => s.channel === 'noor');
  const { broadcast } = await until('the stream', async () => {
    const live = await listed(node);
    return live?.ready && live;
  });
  await setName(owner, 'نور');
  await everywhere('the list', async (at) => (await listed(at))?.shown_name === 'نور');
  await until('the search', async () => {
    return (await node.json('/api/search?q=noor')).channels[0]?.shown_name === 'نور';
  });
  const { channels } = await node.json('/api/channels?limit=50');
  assert.equal(channels.find((c) => c.name === 'noor').owner_shown_name, 'نور');

  const rename = (title, person) =>
    askChannel('PUT', `/broadcasts/${broadcast}/title`, { title }, person);
  assert.equal((await rename('Too early')).status, 409);
  await askChannel('POST', '/end');
  await encoder.done;
  await until('the new title', async () => (await rename('Spring tides')).status === 200);
  await everywhere('the title', async (at) => {
    return (await at.json('/api/channels/noor/broadcasts')).broadcasts[0].title === 'Spring tides';
  });
  await until(
    'the search',
    async () => (await node.json('/api/search?q=spring')).broadcasts.length === 1,
  );
  assert.equal((await rename('x'.repeat(141))).status, 400);
  assert.equal((await rename('Mine', await account(cluster, 'stranger'))).status, 403);
  assert.equal(
    (await askChannel('PUT', '/broadcasts/0000000000000001/title', { title: '' })).status,
    404,
  );
});

function sizeOf(webp) {
  const options = [
    '-v',
    'error',
    '-show_entries',
    'stream=codec_name,width,height',
    '-of',
    'csv=p=0',
  ];
  return execFileSync('ffprobe', [...options, '-'], { input: webp })
    .toString()
    .trim();
}

function noise() {
  const source = 'color=gray:size=1280x720,noise=alls=100:allf=u';
  const options = ['-v', 'error', '-f', 'lavfi', '-i', source, '-frames', '1', '-q:v', '2'];
  return execFileSync('ffmpeg', [...options, '-f', 'mjpeg', '-'], { maxBuffer: 1 << 24 });
}

test('pictures are converted, exported, removed by the staff and erased', async () => {
  const { owner } = await studio(cluster, 'ines');
  const [node] = cluster.nodes;
  const put = (kind, file, person = owner) =>
    ask(person, 'PUT', `/api/channels/ines/artwork/${kind}`, file);
  await put('banner', picture(1, '300x200'));
  const { artwork } = await put('offline', picture(1, '400x400'));
  await everywhere('the pictures', async (at) => {
    return (await at.json('/api/channels/ines')).artwork?.offline === artwork.offline;
  });
  await everywhere('the banner', async (at) => (await statusOf(at, artwork.banner)) === 200);
  assert.equal(sizeOf(await bytesOf(relay, artwork.banner)), 'webp,1600,320');
  assert.equal(sizeOf(await bytesOf(node, artwork.offline)), 'webp,1280,720');
  assert.ok(JSON.stringify(await ask(owner, 'GET', '/api/me/export')).includes(artwork.banner));

  const busy = await put('offline', noise());
  assert.equal(busy.status, 200, busy.message);
  assert.notEqual(busy.artwork.offline, artwork.offline);
  assert.equal((await put('banner', Buffer.from('<svg>no picture</svg>'))).status, 400);
  assert.equal((await put('banner', picture(1, '640x16'))).status, 400);
  assert.equal((await put('poster', picture(1))).status, 404);
  assert.equal((await put('banner', picture(1), await account(cluster, 'passer'))).status, 403);

  const left = await cluster.admin('DELETE', '/api/admin/channels/ines/artwork/banner', {});
  assert.deepEqual(Object.keys(left.artwork), ['offline']);
  assert.ok((await staffActions()).includes('remove_banner'));
  await cluster.cli('channel', 'delete', 'ines', '--now');
  await until('the erasure', async () => (await node.json('/api/channels/ines')).closed);
  assert.equal((await node.json('/api/channels/ines')).artwork, undefined);
});

test('a channel has its own name and avatar in lists and in the search', async () => {
  const { owner } = await studio(cluster, 'class7');
  const rename = (name) => ask(owner, 'PUT', '/api/channels/class7/settings', { shown_name: name });
  await setName(owner, 'Frau Ünal');
  assert.equal((await rename('Maths @admin')).field, 'shown_name');
  assert.equal((await rename(' Geometry  7b ')).settings.shown_name, 'Geometry 7b');
  const { artwork } = await ask(owner, 'PUT', '/api/channels/class7/artwork/avatar', picture(1));
  const isOwn = (row) =>
    row.channel_shown_name === 'Geometry 7b' && row.channel_avatar === artwork.avatar;
  await everywhere('the channel', async (at) => isOwn(await at.json('/api/channels/class7')));
  for (const path of ['/api/channels?limit=50', '/api/search?q=geometry']) {
    await everywhere(path, async (at) => (await at.json(path)).channels.some(isOwn));
  }
  for (const path of ['/class7', '/class7/feed.atom']) {
    await everywhere(path, async (at) => {
      return (await (await at.fetch(path)).text()).includes('Geometry 7b (@class7)');
    });
  }
  assert.equal(sizeOf(await bytesOf(relay, artwork.avatar)), 'webp,192,192');
  await nameIsKnown('class7', 'Frau Ünal');

  await cluster.admin('DELETE', '/api/admin/channels/class7/shown-name', {});
  assert.ok((await staffActions()).includes('remove_channel_name'));
  await everywhere('the removal', async (at) => {
    return (await at.json('/api/search?q=geometry')).channels.length === 0;
  });
});

async function leadsTo(path, wanted) {
  await everywhere(`${path} to ${wanted}`, async (node) => {
    const answer = await fetch(node.http + path, { redirect: 'manual' });
    await answer.arrayBuffer();
    return (answer.status === 302 ? answer.headers.get('location') : answer.status) === wanted;
  });
}

test('earlier addresses lead to the one in use, and stay reserved', async () => {
  const { owner } = await studio(cluster, 'old');
  const move = (address) => ask(owner, 'PUT', '/api/channels/old/address', { address });
  assert.equal((await move(' Second ')).address, 'second');
  await leadsTo('/old?thanks', '/second?thanks');
  await leadsTo('/second', 200);
  await leadsTo('/embed/second', '/embed/old');
  await leadsTo('/dock/second', '/dock/old');
  await leadsTo('/embed/old', 200);
  assert.match(await (await relay.get('/second')).text(), /rel="canonical" href="[^"]*\/second"/);
  const [node] = cluster.nodes;
  const embed = await node.json(`/api/oembed?url=${encodeURIComponent(`${node.http}/second`)}`);
  assert.match(embed.html, /\/embed\/old/);

  const other = await account(cluster, 'somebody');
  assert.equal((await ask(other, 'POST', '/api/channels', { name: 'second' })).status, 409);
  assert.equal(
    (await ask(other, 'PUT', '/api/channels/old/address', { address: 'mine' })).status,
    403,
  );
  assert.equal((await move('somebody')).status, 409);
  assert.equal((await move('admin')).status, 400);
  assert.equal((await move('a/b')).status, 400);

  await move('third');
  await move('fourth');
  await leadsTo('/second', '/fourth');
  assert.equal((await move('fifth')).error, 'addresses_max');
  await ask(owner, 'PUT', '/api/channels/old/audience', { audience: 'invited' });
  await leadsTo('/fourth', '/old');
  await leadsTo('/old', 200);
  assert.doesNotMatch(await (await node.get('/old')).text(), /fourth/);
  await ask(owner, 'PUT', '/api/channels/old/audience', { audience: 'public' });
  assert.equal((await move('second')).status, 200);
  await move('old');
  await leadsTo('/second', '/old');
  await leadsTo('/old', 200);

  await cluster.admin('PUT', '/api/admin/channels/old/suspension', { reason: 'a test' });
  await leadsTo('/second', 404);
  assert.equal(await statusOf(node, '/api/addresses/second'), 404);
});

test('of channels that want one address at once, one gets it', async () => {
  const rivals = [];
  for (const name of ['r1', 'r2', 'r3']) rivals.push((await studio(cluster, name)).owner);
  const answers = await Promise.all(
    rivals.map((rival, i) =>
      cluster.nodes[i].fetch(`/api/channels/${rival.name}/address`, {
        method: 'PUT',
        headers: { Authorization: `Bearer ${rival.token}` },
        body: JSON.stringify({ address: 'prize' }),
      }),
    ),
  );
  assert.deepEqual(answers.map((a) => a.status).sort(), [200, 409, 409]);
});
