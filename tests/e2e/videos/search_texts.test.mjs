// Both searches find a video by its description, chapters and captions, within its audience.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { captionStudio } from '../captions/studio.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { addFront, allNodes, drain, homesSettled } from '../lib/homes.mjs';
import { SMALL, stream } from '../lib/recording.mjs';
import { Relay, UNCHECKED } from '../lib/relay.mjs';
import { account } from '../lib/room.mjs';
import { H264, makeFile, uploader } from '../uploads/upload.mjs';

const READ = 'weir_transcripts_read_bytes_total';
const CHAPTER = { kind: 'chapter', position_ms: 60_000, text: 'Cycle lane on Station Road' };
const FENCE = 'The playground needs a new fence.';
const CUE = { kind: 'caption', position_ms: 90_000, text: FENCE, language: 'en', automatic: false };
let cluster, relay, film, club, ann, meeting;

const servers = () => [...allNodes(cluster).filter(({ ended }) => !ended), relay];

async function putCaptions(id, cues) {
  const lines = Object.entries(cues).map(([at, text]) => `${at}.000 --> ${at}.900\n${text}`);
  const body = `WEBVTT\n\n${lines.join('\n\n')}\n`;
  const request = { method: 'PUT', headers: club.login, body };
  const path = `/api/channels/club/broadcasts/${id}/captions/en`;
  await until('the captions', async () => (await cluster.nodes[0].fetch(path, request)).ok);
}

async function addVideo(title, cues, chapters = ['0:00 Opening']) {
  const id = await club.send(film, { metadata: { title } });
  await club.published(id);
  await club.must('PUT', `/broadcasts/${id}/chapters`, { chapters });
  await putCaptions(id, cues);
  return id;
}

function get(server, path, person) {
  const headers = person && { authorization: `Bearer ${person.token}` };
  return until(path, async () => {
    const answer = await server.fetch(path, { headers });
    return answer.ok && answer.json();
  });
}

const channelPath = (q, name = 'club') => `/api/channels/${name}/broadcasts?passages=1&q=${q}`;
const inChannel = (server, q, person) =>
  get(server, channelPath(q) + (person ? '&personal=1' : ''), person);
const inSite = (server, q, person) =>
  get(server, `/api${person ? '/me' : ''}/search?passages=1&q=${q}`, person);
const placesOf = (videos) => videos.map(({ broadcast, passages }) => [broadcast, passages]);

/** Both searches give these videos and passages, and say that they are complete. */
async function bothFind(q, expected, person) {
  for (const server of servers()) {
    await until(`"${q}" at ${server.name}`, async () => {
      const [channel, site] = [await inChannel(server, q, person), await inSite(server, q, person)];
      assert.deepEqual(placesOf(channel.broadcasts), expected);
      assert.deepEqual(placesOf([...site.broadcasts, ...site.spoken]), expected);
      assert.deepEqual([channel.total, site.captions], [expected.length, 'all']);
      return !channel.incomplete && !site.incomplete;
    });
  }
}

/** The node that has acknowledged a change knows it, so its first response counts. */
async function revealsNothing(q) {
  const [node] = cluster.nodes;
  const { total, next } = await inChannel(node, q);
  const { broadcasts, spoken, meant, next: siteNext } = await inSite(node, q);
  assert.deepEqual([total, next], [0, null]);
  assert.deepEqual([broadcasts, spoken, meant, siteNext], [[], [], null, undefined]);
  await bothFind(q, []);
}

before(async () => {
  const config = `${SMALL}${UNCHECKED}\nmedia.ladder = none`;
  cluster = await Cluster.start(config, undefined, 3, { direct: 'it asks every node' });
  relay = await Relay.start(cluster);
  film = await makeFile(cluster.dir, 'a.mp4', `-f lavfi -i testsrc2=64x36:5 -t 120 ${H264}`);
  [club, ann] = [await uploader(cluster, 'club'), await account(cluster, 'ann')];
  const chapters = ['0:00 Opening', `1:00 ${CHAPTER.text}`];
  meeting = await addVideo('Council meeting', { '01:30': FENCE }, chapters);
  const description = 'With the vote on the allotments.';
  await club.must('PUT', `/broadcasts/${meeting}/details`, { description });
});
after(() => cluster?.stop());

test('each text leads to its video and its moment, also through a relay', async () => {
  await bothFind('allotments', [[meeting, undefined]]);
  await bothFind('cycle+lane', [[meeting, [CHAPTER]]]);
  await bothFind('playground', [[meeting, [CUE]]]);
});

test('no cache may keep passages', async () => {
  for (const path of [channelPath('fence'), '/api/search?passages=1&q=fence']) {
    for (const server of servers()) {
      const { headers } = await server.get(`${path}&shared=1`);
      assert.match(headers.get('cache-control'), /private|no-store/);
    }
  }
});

test('without the parameter, the searches read what they read in 0.5', async () => {
  for (const server of servers()) {
    for (const q of ['allotments', 'cycle', 'playground']) {
      const { broadcasts, spoken, captions } = await get(server, `/api/search?q=${q}`);
      assert.deepEqual([broadcasts, spoken, captions], [[], undefined, undefined]);
      const { total } = await get(server, `/api/channels/club/broadcasts?q=${q}`);
      assert.equal(total, q === 'allotments' ? 1 : 0);
    }
  }
});

test('a cut takes its cues and chapters from all results', async () => {
  const chapters = ['0:00 Opening', '0:40 Dismissal', '1:20 Closing'];
  const id = await addVideo('Staff', { '00:10': 'Welcome', '00:50': 'Salary' }, chapters);
  await bothFind('salary', [[id, [{ ...CUE, position_ms: 50_000, text: 'Salary' }]]]);
  await bothFind('dismissal', [[id, [{ ...CHAPTER, position_ms: 40_000, text: 'Dismissal' }]]]);
  await club.must('POST', '/cut', { broadcast: id, from_ms: 40_000, to_ms: 80_000 });
  for (const q of ['dismissal', 'salary', 'dismisal']) await revealsNothing(q);
  await bothFind('welcome', [[id, [{ ...CUE, position_ms: 10_000, text: 'Welcome' }]]]);
});

test('a narrower audience, a paywall and a deletion hide the words', async () => {
  const id = await addVideo('Hearing', { '00:02': 'Witness' });
  const found = [[id, [{ ...CUE, position_ms: 2000, text: 'Witness' }]]];
  await club.must('POST', '/clips', { title: 'Start', broadcast: id, from_ms: 0, to_ms: 8000 });
  await bothFind('witness', found);
  await club.must('PUT', `/audience/${id}`, { audience: 'invited', guests: ['ann'] });
  await revealsNothing('witness');
  await bothFind('witness', found, ann);

  await club.must('PUT', '/settings', { paywall_preview: true });
  await putCaptions(id, { '00:02': 'The hearing has a witness' });
  await club.must('PUT', `/audience/${id}`, { audience: 'subscribers', tier: 1 });
  await revealsNothing('witness');
  const locked = await until('the offer', async () => {
    return (await inChannel(cluster.nodes[0], 'hearing')).broadcasts[0];
  });
  assert.equal(locked.passages, undefined);

  await club.must('PUT', `/audience/${id}`, { audience: 'public' });
  await until('the video', async () => (await inChannel(cluster.nodes[0], 'witness')).total);
  await club.must('DELETE', `/broadcasts/${id}`);
  await revealsNothing('witness');
});

test('a full page of the site says that more was said', async () => {
  const newer = await addVideo('Later meeting', { '00:05': 'Fence again' });
  await until('the newer video', async () => {
    const { spoken, captions } = await inSite(relay, 'fence&limit=1');
    return spoken[0].broadcast === newer && spoken.length === 1 && captions === 'some';
  });
});

test('a live cue is found while its broadcast runs', async (t) => {
  const radio = await captionStudio(cluster, 'radio');
  const encoder = stream(cluster.nodes[0], radio.key, 60, { burst: 4, size: '64x36' });
  t.after(() => encoder.stop());
  const { broadcast } = await radio.live(2);
  await radio.say({ text: 'Good evening' });
  const video = await until('the cue', async () => {
    return (await get(relay, channelPath('evening', 'radio'))).broadcasts[0];
  });
  assert.deepEqual([video.broadcast, video.live], [broadcast, true]);
  assert.equal(video.passages[0].text, 'Good evening');
});

test('a restarted home keeps its index, and learns what it has missed', async () => {
  const node = cluster.nodes[2];
  const id = await addVideo('Minutes', { '00:01': 'their' });
  await bothFind('their', [[id, [{ ...CUE, position_ms: 1000, text: 'their' }]]]);
  await node.kill('SIGTERM');
  await putCaptions(id, { '00:01': 'there' });
  node.start();
  await bothFind('there', [[id, [{ ...CUE, position_ms: 1000, text: 'there' }]]]);
  await bothFind('their', []);
  await bothFind('playground', [[meeting, [CUE]]]);
  assert.ok((await node.metric(READ)) < FENCE.length);
});

test('the index follows a move of homes', async () => {
  const former = await addFront(cluster);
  await addFront(cluster);
  await homesSettled(cluster);
  await bothFind('playground', [[meeting, [CUE]]]);
  await bothFind('cycle+lane', [[meeting, [CHAPTER]]]);
  await drain(cluster, former);
  await homesSettled(cluster);
  await bothFind('playground', [[meeting, [CUE]]]);
});
