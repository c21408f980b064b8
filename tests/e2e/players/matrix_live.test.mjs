// Unmodified players play live broadcasts. Each step waits for all players.
import { test } from 'node:test';
import { until } from '../lib/cluster.mjs';
import { offers, recording } from '../lib/media.mjs';
import { studio } from '../lib/recording.mjs';
import { startPlayers } from './matrix/audience.mjs';
import { LIVE, LIVE_CUT } from './matrix/bugs.mjs';
import { hasLowest } from './matrix/checks.mjs';
import { LARGE, lastFrameIn, LOW_LINES, makeFilm, OPUS } from './matrix/film.mjs';
import { SEGMENT_S, segmentOf } from './matrix/marks.mjs';
import { reconnect, send, startSite, withoutNode } from './matrix/site.mjs';

/** The segments of a film. The second encoder's film follows the first one's. */
const COUNT = 100;
const PROFILES = ['default', 'tv'].map((profile) => [profile, `?profile=${profile}`]);

test('live', async (t) => {
  const cluster = await startSite(t, 3);
  const [node, , input] = cluster.nodes;
  const play = await startPlayers(t);
  const usual = await makeFilm(cluster.dir, { count: COUNT });
  const later = await makeFilm(cluster.dir, { first: COUNT, count: COUNT });

  async function goLive(t, name, film = usual, options = {}) {
    const channel = await studio(cluster, name);
    const encoder = send(t, film, input, channel.key, options);
    const { broadcast } = await channel.live(3 * SEGMENT_S);
    return { name, channel, broadcast, encoder };
  }

  async function join(t, { name }, { query = '', ...options } = {}) {
    const url = `${node.http}/hls/${name}/master.m3u8${query}`;
    const audience = await play(t, url, { bugs: LIVE, ...options });
    await audience.plays();
    return audience;
  }

  const reaches = (audience, segment) =>
    audience.until(`segment ${segment}`, ({ segments }) => segments.at(-1) >= segment);

  /**
   * Cuts a segment that has just begun, so only players of parts have learnt of it. Others may stop
   * at the 410 for a segment that they know. Returns a segment after the cut.
   */
  async function cutTheEnd({ channel, broadcast }) {
    const lengthMs = async () => (await channel.timeline(broadcast)).duration_ms;
    const beforeMs = await lengthMs();
    await until('a new segment', async () => (await lengthMs()) > beforeMs);
    const endMs = await lengthMs();
    await channel.must('POST', '/cut', { broadcast, from_ms: endMs + 100, to_ms: endMs + 500 });
    await until('the cut', async () => (await channel.timeline(broadcast)).cuts.length > 0);
    return Math.round(endMs / 1000 / SEGMENT_S) + 2;
  }

  async function changeEncoder(t, show, audience) {
    show.encoder.kill();
    show.encoder = await reconnect(cluster, show.name, () =>
      send(t, later, node, show.channel.key),
    );
    await reaches(audience, COUNT + 1);
  }

  async function assertEnds({ name, encoder }, audience) {
    encoder.kill('SIGTERM');
    const lastFrame = await lastFrameIn(node.http + (await recording(node, name)).playlist);
    await audience.assertPlayed({ spans: [[segmentOf(lastFrame) - 1]], lastFrame, isLive: true });
  }

  await t.test('undisturbed', async (t) => {
    const show = await goLive(t, 'plain');
    await assertEnds(show, await join(t, show));
  });

  for (const [profile, query] of PROFILES) {
    await t.test(`cut, ${profile}`, async (t) => {
      const show = await goLive(t, `cut_${profile}`);
      const audience = await join(t, show, { query, bugs: LIVE_CUT });
      await reaches(audience, await cutTheEnd(show));
      await assertEnds(show, audience);
    });

    await t.test(`reconnect, ${profile}`, async (t) => {
      const show = await goLive(t, `reconnect_${profile}`);
      const audience = await join(t, show, { query });
      await changeEncoder(t, show, audience);
      await assertEnds(show, audience);
    });
  }

  await t.test('failover', async (t) => {
    const show = await goLive(t, 'failover');
    const audience = await join(t, show);
    await withoutNode(cluster, input, () => changeEncoder(t, show, audience));
    await assertEnds(show, audience);
  });

  await t.test('Opus', async (t) => {
    const film = await makeFilm(cluster.dir, { count: COUNT, audio: OPUS });
    const show = await goLive(t, 'opus', film, { overSrt: true });
    await assertEnds(show, await join(t, show));
  });

  await t.test('ladder on demand', async (t) => {
    const show = await goLive(
      t,
      'ladder',
      await makeFilm(cluster.dir, { count: COUNT, lines: LARGE }),
    );
    await offers(node, show.name, ['source', `${LOW_LINES}p`]);
    const audience = await join(t, show, { wantsLowest: true });
    await audience.until('the lowest quality', hasLowest);
    await assertEnds(show, audience);
  });
});
