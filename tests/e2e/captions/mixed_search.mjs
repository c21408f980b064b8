// The searches in captions, while some nodes of a cluster run 0.5.
import assert from 'node:assert/strict';
import { until, weir } from '../lib/cluster.mjs';
import { allNodes } from '../lib/homes.mjs';
import { H264, makeFile, uploader } from '../uploads/upload.mjs';

export const CAPTION_SEARCH_RULES = 15;
const CUE = 'The playground needs a fence.';

export async function addCaptionedVideo(cluster) {
  const club = await uploader(cluster, 'club');
  const film = await makeFile(cluster.dir, 'a.mp4', `-f lavfi -i testsrc2=64x36:5 -t 2 ${H264}`);
  const id = await club.send(film, { metadata: { title: 'Meeting' } });
  await club.published(id);
  const body = `WEBVTT\n\n00:00.500 --> 00:01.500\n${CUE}\n`;
  const request = { method: 'PUT', headers: club.login, body };
  const path = `/api/channels/club/broadcasts/${id}/captions/en`;
  await until('the captions', async () => (await cluster.nodes[0].fetch(path, request)).ok);
}

const inChannel = (node, q) => node.json(`/api/channels/club/broadcasts?passages=1&q=${q}`);
const inSite = (node, q) => node.json(`/api/search?passages=1&q=${q}`);
const textsOf = (videos = []) => videos.map(({ passages }) => passages[0].text);

/** Each node finds titles. None says that it has searched all captions, unless it finds the cue. */
export async function assertSearchesWork(cluster) {
  for (const node of allNodes(cluster)) {
    await until(`the searches at ${node.name}`, async () => {
      for (const search of [inChannel, inSite]) {
        assert.equal((await search(node, 'meeting')).broadcasts.length, 1);
      }
      return true;
    });
    const { captions, spoken } = await until('a search', () => inSite(node, 'playground'));
    if (captions === 'all') assert.deepEqual(textsOf(spoken), [CUE], node.name);
  }
}

/** For a cluster in which each upgraded node is a home, or has only upgraded ones. */
export async function assertNewNodesFindCue(cluster) {
  for (const node of allNodes(cluster).filter(({ program }) => program === weir)) {
    await until(`the cue at ${node.name}`, async () => {
      assert.deepEqual(textsOf((await inChannel(node, 'playground')).broadcasts), [CUE]);
      assert.deepEqual(textsOf((await inSite(node, 'playground')).spoken), [CUE]);
      return true;
    });
  }
}
