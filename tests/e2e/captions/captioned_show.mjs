// A channel that is live with automatic captions, until its test ends.
import assert from 'node:assert/strict';
import { until } from '../lib/cluster.mjs';
import { cuesOf, sendFilm, watchCues } from './live_show.mjs';
import { captionStudio, liveBroadcast } from './studio.mjs';

/** The film goes to the first node. */
export async function captionedShow(t, name, options) {
  const { cluster, server, film, mode = 'live', loops = true } = options;
  const [node] = cluster.nodes;
  const channel = await captionStudio(cluster, name);
  const setMode = (value) => channel.must('PUT', '/settings', { auto_captions: value });
  await channel.must('POST', '', { language: 'en', title: name });
  await setMode(mode);
  const encoder = sendFilm(film.path, `${node.rtmp}/${channel.key}`, { loops });
  const broadcast = await liveBroadcast(node, name);
  t.after(async () => {
    encoder.kill();
    if (!node.ended) await setMode('off'); // its recording would use the server in a later test
  });
  const health = async (at = node) =>
    (await cluster.admin('GET', `/api/channels/${name}/health`, undefined, at)).captions;
  const viewers = [];
  t.after(() => viewers.forEach(({ socket }) => socket.terminate()));
  return {
    ...channel,
    broadcast,
    encoder,
    setMode,
    health,
    requests: () => server.requests.filter(({ fields }) => fields.prompt?.includes(name)),
    says: (state, reason) =>
      until(`${state} ${reason}`, async () => {
        const captions = await health();
        return captions.state === state && captions.reason === reason;
      }),
    async watch(at = node) {
      viewers.push(await watchCues(at, name));
      return viewers.at(-1);
    },
    /** Waits until the recording is longer by that much. */
    async plays(seconds) {
      const lengthMs = async () =>
        (await channel.must('GET', `/broadcasts/${broadcast}/timeline`)).duration_ms;
      const earlier = await until('video', lengthMs);
      await until('more video', async () => (await lengthMs()) >= earlier + 1000 * seconds);
    },
    async track() {
      const { file } = await channel.send('GET', `/broadcasts/${broadcast}/captions/en`);
      return cuesOf(file ?? '');
    },
  };
}

export async function getsCue(viewer) {
  const earlier = viewer.cues.length;
  await until('a cue', () => viewer.cues.length > earlier);
}

/** The film has speech in every 4 s. A request may have been under way. */
export async function expectNoRequests(channel) {
  await channel.plays(1);
  const earlier = channel.requests().length;
  await channel.plays(6);
  assert.equal(channel.requests().length, earlier);
}
