// Who sees a draft, and what signed URLs open.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { SMALL, stream } from '../lib/recording.mjs';
import { account } from '../lib/room.mjs';
import { H264, makeFile, PICTURE, uploader } from '../uploads/upload.mjs';

const TEAM = { audience: 'invited', guests: [] };
let cluster, node, file, ann, bob;

before(async () => {
  cluster = await Cluster.start(`${SMALL}media.ladder = none`, undefined, 1);
  [node] = cluster.nodes;
  file = await makeFile(cluster.dir, 'short.mp4', `${PICTURE} -t 2 ${H264}`);
  ann = await account(cluster, 'ann');
  bob = await account(cluster, 'bob');
});
after(() => cluster?.stop());

async function channel(name) {
  const own = await uploader(cluster, name);
  /** `id` is a broadcast or 'live'. */
  const gets = (status, id, { token, ticket }) =>
    until(`${status} for ${name}/${id}`, async () => {
      const headers = token ? { authorization: `Bearer ${token}` } : {};
      const proof = ticket ? `~${ticket}/` : '';
      const path =
        id === 'live'
          ? `/api/channels/${name}/access?broadcast=live&ticket=${ticket}`
          : `/hls/${proof}${name}/vod/${id}.m3u8`;
      const response = await fetch(node.http + path, { headers });
      await response.text();
      return response.status === status;
    });
  return {
    ...own,
    gets,
    choose: (id, audience) => own.must('PUT', `/audience/${id}`, audience),
    sign: (broadcast) => own.must('POST', '/addresses', { broadcast }),
    async show() {
      const newest = async () => (await own.must('GET', '/broadcasts?personal=1')).broadcasts[0];
      const earlier = await newest();
      await stream(node, own.key, 2).done;
      return until('the recording', async () => {
        const one = await newest();
        return one?.broadcast !== earlier?.broadcast && !one.live && one.broadcast;
      });
    },
    upload: async () => (await own.ended(await own.send(file))).upload,
    isDraft: async (id) => (await own.must('GET', `/broadcasts/${id}`)).draft,
  };
}

test('a draft is for editors until it is published', async () => {
  const club = await channel('club');
  await club.choose('live', TEAM);
  const ofLive = await club.sign();
  const id = await club.upload();
  await club.choose(id, TEAM);
  assert.equal(await club.isDraft(id), true);
  for (const [role, status] of Object.entries({ editor: 200, moderator: 403, vip: 403 })) {
    await club.must('PUT', '/roles/ann', { role });
    await club.gets(status, id, ann);
    const { broadcasts } = await club.must('GET', '/broadcasts?personal=1', undefined, ann);
    assert.equal(broadcasts.length, Number(status === 200));
  }
  await club.gets(403, id, ofLive);
  await club.gets(200, id, await club.sign(id));
  await club.choose(id, { ...TEAM, publish: true });
  await club.gets(200, id, ann);

  const shared = await club.upload();
  await club.choose(shared, { audience: 'invited', guests: ['bob'] });
  await club.gets(200, shared, bob);
  assert.equal(await club.isDraft(shared), undefined);
  await club.choose(shared, TEAM);
  assert.equal(await club.isDraft(shared), undefined);
});

test('a URL that was sold for a show skips a private test', async () => {
  const stage = await channel('stage');
  await stage.choose('live', { audience: 'subscribers', tier: 2 });
  const sold = await stage.sign();
  await stage.choose('live', TEAM);
  const rehearsal = await stage.show();
  await stage.choose('live', { audience: 'subscribers', tier: 1 });
  await stage.gets(200, 'live', sold);
  await stage.gets(403, rehearsal, sold);
  await stage.must('PUT', '/audience', { audience: 'subscribers', tier: 3 });
  await stage.gets(403, 'live', sold);
});

test('more guests close nothing to a signed URL, and other guests do', async () => {
  const school = await channel('school');
  const both = { audience: 'invited', guests: ['ann', 'bob'] };
  await school.choose('live', { audience: 'users' });
  const earlier = await school.show();
  await school.choose('live', { audience: 'invited', guests: ['ann'] });
  const screen = await school.sign();
  const lesson = await school.show();
  const ofLesson = await school.sign(lesson);
  await school.gets(403, earlier, screen);
  for (const id of ['live', lesson]) {
    await school.choose(id, both);
    await school.gets(200, 'live', screen);
    for (const url of [screen, ofLesson]) await school.gets(200, lesson, url);
  }
  await school.choose(lesson, { audience: 'invited', guests: ['bob'] });
  for (const url of [screen, ofLesson]) await school.gets(403, lesson, url);
  await school.choose('live', { ...both, applies_to: 'all' });
  await school.gets(200, 'live', screen);
});

test('a signed URL outlasts a guest, but opens no lesson for one pupil', async () => {
  const hall = await channel('hall');
  await account(cluster, 'cleo');
  for (const path of ['/audience', '/audience/live']) {
    const invite = (...guests) => hall.must('PUT', path, { audience: 'invited', guests });
    await invite('ann', 'bob', 'cleo');
    const screen = await hall.sign();
    await invite('ann');
    await hall.gets(403, 'live', screen);
    await invite('ann', 'bob');
    await hall.gets(200, 'live', screen);
  }
});

test('a signed URL outlasts a password, but opens no show with another one', async () => {
  const foyer = await channel('foyer');
  const lock = (path, password) => foyer.must('PUT', path, { audience: 'password', password });
  const film = await foyer.upload();
  await lock('/audience/live', 'of the first show');
  const paths = ['/audience', `/audience/${film}`];
  for (const path of paths) await lock(path, 'of the spring');
  const [screen, ofFilm] = [await foyer.sign(), await foyer.sign(film)];
  for (const path of paths) await lock(path, 'of the autumn');
  await foyer.gets(200, 'live', screen);
  await foyer.gets(200, film, ofFilm);
  await lock('/audience/live', 'of the second show');
  await foyer.gets(403, 'live', screen);
});

test("a signing is not in its guest's export, and opens no more without that guest", async () => {
  const tutor = await channel('tutor');
  await account(cluster, 'dora');
  await tutor.choose('live', { audience: 'invited', guests: ['dora'] });
  const ofDora = await tutor.sign();
  const { invitations } = await cluster.admin('GET', '/api/admin/users/dora/export');
  assert.equal(invitations.length, 1);
  await cluster.admin('DELETE', '/api/admin/users/dora', { channels: true });
  for (const guests of [[], ['bob']]) {
    await tutor.choose('live', { audience: 'invited', guests });
    await tutor.gets(403, 'live', ofDora);
  }
});

test('on a private site, a new owner ends a signed URL, and an upload does not', async () => {
  await cluster.admin('PUT', '/api/admin/audience', { private: true });
  const [lobby, given] = [await channel('lobby'), await channel('given')];
  const [kept, ended] = [await lobby.sign(), await given.sign()];
  await lobby.upload();
  await lobby.gets(200, 'live', kept);
  await given.gets(200, 'live', ended);
  await cluster.admin('POST', '/api/admin/channels/given', { owner: 'ann' });
  await given.gets(403, 'live', ended);
});
