// The settings, images and sounds of alerts, through the API of three nodes.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { filesIn, SMALL } from '../lib/recording.mjs';
import { Backup } from '../lib/restore.mjs';
import { openRoom, picture } from '../lib/room.mjs';
import { halfRed, noise, pixelsOf, samplesOf, tone } from './overlays.mjs';

const RECORD_BYTES = 48 << 10;

let cluster;
before(async () => {
  cluster = await Cluster.start(SMALL);
});
after(() => cluster?.stop());

async function open(t, name) {
  const room = await openRoom(t, cluster, name);
  const ask = async (method, path, body, person = room.owner) => {
    const answer = await person.api(method, `/api/channels/${name}${path}`, body);
    return { status: answer.status, ...(await answer.json()) };
  };
  const must = async (...request) => {
    const answer = await ask(...request);
    assert.equal(answer.status, 200, answer.message);
    return answer;
  };
  return { ...room, ask, must };
}

const statusAt = async (node, path) => (await node.fetch(path)).status;
const gets = (status, path, node = cluster.nodes[0]) =>
  until(`${status} for ${path}`, async () => (await statusAt(node, path)) === status);

async function download(path, type, node = cluster.nodes[0]) {
  await gets(200, path, node);
  const answer = await node.fetch(path);
  assert.equal(answer.headers.get('content-type'), type);
  assert.equal(answer.headers.get('x-content-type-options'), 'nosniff');
  return Buffer.from(await answer.arrayBuffer());
}

test('settings are checked, and become the design', async (t) => {
  const { ask, must } = await open(t, 'styles');
  const { kinds } = await must('GET', '/alerts/design');
  assert.deepEqual(kinds, { follow: {}, sub: {}, gift: {}, tip: {}, raid: {} });
  const text = '{name} brings {viewers} :-{';
  const style = ' show=off  seconds=9 color=#FF0000 background=none sound=coin volume=0';
  await must('PUT', '/settings', { alert_raid: style, alert_raid_text: text });
  assert.deepEqual((await must('GET', '/alerts/design')).kinds.raid, {
    ...{ show: false, seconds: 9, color: '#FF0000', background: 'none' },
    ...{ sound: 'coin', volume: 0, text },
  });
  const refused = [
    [{ alert_raid: 'seconds=0' }, /seconds must be 1 to 60/],
    [{ alert_raid: `volume=${'9'.repeat(30)}` }, /volume must be 0 to 100/],
    [{ alert_raid: 'color=red;x' }, /color must be a color/],
    [{ alert_raid: 'sound=bell' }, /sound must be none, chime/],
    [{ alert_raid: 'loud' }, /expected words such as/],
    [{ alert_follow_text: 'Hi {amount}' }, /only the placeholders \{name\}$/],
  ];
  for (const [settings, message] of refused) {
    const answer = await ask('PUT', '/settings', settings);
    assert.equal(answer.status, 400);
    assert.match(answer.message, message);
  }
});

test('each format of sound becomes an MP3, and others are refused', async (t) => {
  const { ask, must } = await open(t, 'sounds');
  const formats = ['-f mp3', '-f ogg', '-c libopus -f ogg', '-ar 8000 -c pcm_u8 -f wav'];
  for (const format of [...formats, '-ar 96000 -ac 6 -c pcm_f32le -f wav']) {
    const { kinds } = await must('PUT', '/alerts/sounds/sub', tone(1, format));
    const samples = samplesOf(await download(kinds.sub.sound_url, 'audio/mpeg'));
    assert.ok(samples >= 7900 && samples < 9000, `${format}: ${samples}`);
  }
  const refused = [
    [tone(32), /longer than 30 seconds/],
    [tone(1, '-f flac'), /no MP3, Ogg or WAV/],
    [tone(1).subarray(0, 30), /no MP3, Ogg or WAV/],
    [picture(1), /no MP3, Ogg or WAV/],
    [Buffer.from('<script>alert(1)</script>'), /no MP3, Ogg or WAV/],
  ];
  for (const [file, message] of refused) {
    const answer = await ask('PUT', '/alerts/sounds/sub', file);
    assert.deepEqual([answer.status, answer.error], [400, 'sound']);
    assert.match(answer.message, message);
  }
  assert.equal((await ask('PUT', '/alerts/sounds/cheer', tone(1))).status, 404);
  const { kinds } = await must('GET', '/alerts/design');
  await must('DELETE', '/alerts/sounds/sub');
  await gets(404, kinds.sub.sound_url);
});

test('images keep their shape, transparency and animation', async (t) => {
  const { ask, must } = await open(t, 'images');
  const stored = async (file) =>
    download((await must('PUT', '/alerts/images/gift', file)).kinds.gift.image_url, 'image/webp');
  for (const codec of ['png', 'libwebp']) {
    const pixels = pixelsOf(await stored(halfRed(`-frames 1 -c ${codec} -f image2pipe`)));
    assert.deepEqual([pixels.length, pixels[3], pixels.at(-1)], [64 * 64 * 4, 255, 0]);
  }
  const photo = await stored(noise('-frames 1 -s 1600x400 -c mjpeg -f image2pipe'));
  assert.equal(pixelsOf(photo).length, 640 * 160 * 4);
  for (const format of ['-f gif', '-c libwebp_anim -f webp']) {
    const animation = await stored(noise(format));
    assert.equal(animation.toString('latin1').match(/ANMF/g).length, 10, format);
    assert.ok(animation.length > RECORD_BYTES);
    assert.equal(animation.readUInt32LE(4) + 8, animation.length);
  }
  const refused = [
    [picture(302, '16x16'), /300 frames/],
    [noise('-c libwebp_anim -f webp').subarray(0, 5000), /damaged/],
    [Buffer.from('<svg xmlns="http://www.w3.org/2000/svg"/>'), /no JPEG, PNG, WebP or GIF/],
  ];
  for (const [file, message] of refused) {
    assert.match((await ask('PUT', '/alerts/images/gift', file)).message, message);
  }
});

test('an editor changes them, and the audience or a key reads them', async (t) => {
  const { ask, must, guest } = await open(t, 'club');
  const [editor, moderator] = [await guest('edda'), await guest('momo', 'moderator')];
  await must('PUT', '/roles/edda', { role: 'editor' });
  const { kinds } = await must('PUT', '/alerts/sounds/tip', tone(1), editor);
  await must('PUT', '/settings', { alert_tip: 'sound=own' }, editor);
  assert.equal((await ask('PUT', '/alerts/sounds/tip', tone(1), moderator)).status, 403);
  assert.equal((await ask('DELETE', '/alerts/sounds/tip', undefined, moderator)).status, 403);

  const { key, chat_key } = await must('POST', '/alerts/address', {});
  await must('PUT', '/audience', { audience: 'invited', guests: [] });
  for (const path of [kinds.tip.sound_url, '/api/channels/club/alerts/design?']) {
    await gets(403, path);
    await gets(403, `${path}&overlay_key=wrong`);
    await gets(200, `${path}&overlay_key=${key}`);
  }
  const answer = await cluster.nodes[0].fetch(`${kinds.tip.sound_url}&overlay_key=${key}`);
  assert.match(answer.headers.get('cache-control'), /private|no-store/);
  await gets(403, `/api/channels/club?overlay_key=${key}`);
  await gets(403, `/api/channels/club/chat/overlay?key=${key}`);
  await gets(403, `/api/channels/club/alerts?key=${chat_key}`);
  await gets(403, `/api/channels/club/access?ticket=${chat_key}`);
  await gets(200, `/api/channels/club/chat/overlay?key=${chat_key}`);
  await must('POST', '/alerts/address', { renew: true });
  await gets(403, `/api/channels/club/chat/overlay?key=${chat_key}`);
  await gets(403, `${kinds.tip.sound_url}&overlay_key=${key}`);

  const removed = await cluster.admin('DELETE', '/api/admin/channels/club/alerts/files', {});
  assert.deepEqual(removed.kinds.tip, { sound: 'own' });
});

const storedFiles = (prefix) =>
  cluster.nodes
    .flatMap((node) => filesIn(join(node.dir, 'data/store')))
    .filter((file) => file.includes(prefix));

test('an upload can stop at any record: it touches the previous file last', async (t) => {
  const { must } = await open(t, 'careful');
  const written = async () =>
    (await cluster.cli('log', 'consume', 'private')).match(/careful\.raid_\w+/g);
  await must('PUT', '/alerts/sounds/raid', tone(10));
  const previous = await written();
  await must('PUT', '/alerts/sounds/raid', tone(12));
  const all = await written();
  const added = all.filter((name) => !previous.includes(name));
  assert.ok(previous.length > 1 && added.length >= previous.length);
  const expected = [...added, ...previous];
  assert.deepEqual(all.slice(-expected.length), expected);
});

test('two uploads at once end with one whole file, and a removal leaves nothing', async (t) => {
  const { must, guest } = await open(t, 'rivals');
  const editor = await guest('erik');
  await must('PUT', '/roles/erik', { role: 'editor' });
  const tones = [tone(10), tone(11)];
  const put = (file, person) => must('PUT', '/alerts/sounds/raid', file, person);
  const fileOf = ({ kinds }) => download(kinds.raid.sound_url, 'audio/mpeg');
  const sounds = [await fileOf(await put(tones[0])), await fileOf(await put(tones[1]))];
  for (let round = 0; round < 4; round++) {
    await Promise.all([put(tones[0]), put(tones[1], editor)]);
    const stored = await fileOf(await must('GET', '/alerts/design'));
    assert.ok(sounds.some((sound) => sound.equals(stored)));
  }
  const uploads = () => storedFiles('rivals.raid_').map((file) => file.match(/raid_s_\w{14}/)[0]);
  await until('the files of one upload', () => new Set(uploads()).size === 1);
  await must('DELETE', '/alerts/sounds/raid');
  await until('the erasure', () => uploads().length === 0);
});

test('the files count towards the storage of the owner', async (t) => {
  const { must } = await open(t, 'charged');
  const use = async () =>
    (await cluster.admin('GET', '/api/admin/users/charged/storage')).log_bytes;
  const uploads = [
    ['sounds', tone(10), 'sound_url', 'audio/mpeg'],
    ['images', noise('-f gif'), 'image_url', 'image/webp'],
  ];
  for (const [folder, file, member, type] of uploads) {
    const earlier = await use();
    const { kinds } = await must('PUT', `/alerts/${folder}/tip`, file);
    const { length } = await download(kinds.tip[member], type);
    await until('the charge', async () => (await use()) >= earlier + length);
  }
});

test('a closed channel takes its files with it', async (t) => {
  const { must } = await open(t, 'closing');
  const url = (await must('PUT', '/alerts/sounds/raid', tone(5))).kinds.raid.sound_url;
  const files = () => storedFiles('closing.raid_');
  await download(url, 'audio/mpeg');
  await until('the files', () => files().length >= 2);
  await cluster.admin('DELETE', '/api/admin/channels/closing');
  await gets(404, url);
  await cluster.admin('DELETE', '/api/admin/trash/channels/closing');
  await until('the erasure', () => files().length === 0);
});

test('the longest sound is exported, backed up, and outlives a node', async (t) => {
  const { owner, must } = await open(t, 'lasting');
  const url = (await must('PUT', '/alerts/sounds/raid', tone(30))).kinds.raid.sound_url;
  const sound = await download(url, 'audio/mpeg');
  assert.ok(samplesOf(sound) >= 30 * 8000);
  assert.ok((await (await owner.api('GET', '/api/me/export')).text()).includes(url));
  const backup = await Backup.make(cluster, cluster.dir);
  await backup.pass();
  await cluster.nodes[0].kill();
  assert.ok(sound.equals(await download(url, 'audio/mpeg', cluster.nodes[1])));
  const restored = await backup.restore({ nodes: 1 });
  t.after(() => restored.stop());
  assert.ok(sound.equals(await download(url, 'audio/mpeg', restored.nodes[0])));
});
