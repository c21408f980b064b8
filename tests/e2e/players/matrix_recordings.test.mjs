// Unmodified players play recordings and their clips.
import { test } from 'node:test';
import { recording } from '../lib/media.mjs';
import { studio } from '../lib/recording.mjs';
import { watch } from '../recordings/ladder.mjs';
import { startPlayers } from './matrix/audience.mjs';
import { LARGE, LOW_LINES, makeFilm, OPUS } from './matrix/film.mjs';
import { range, reconnect, send, startSite, withoutNode } from './matrix/site.mjs';

const SPEED = 4;
/** The first segment of the second encoder's film. */
const LATER = 100;

test('recordings and clips', async (t) => {
  const cluster = await startSite(t, 3);
  const [node, , input] = cluster.nodes;
  const play = await startPlayers(t);

  async function finish(channel, name, encoder) {
    await encoder.ended;
    return { channel, ...(await recording(node, name)) };
  }

  async function record(t, name, options) {
    const channel = await studio(cluster, name);
    const film = await makeFilm(cluster.dir, options);
    const how = { speed: SPEED, overSrt: options.audio === OPUS };
    return finish(channel, name, send(t, film, input, channel.key, how));
  }

  /** The first encoder dies after two segments. `interrupt` starts the second one. */
  async function recordTwoEncoders(t, name, interrupt) {
    const channel = await studio(cluster, name);
    const before = await makeFilm(cluster.dir, { count: 30 });
    const after = await makeFilm(cluster.dir, { first: LATER, count: 3 });
    const first = send(t, before, input, channel.key);
    await channel.live(4);
    const startSecond = () => {
      first.kill();
      return reconnect(cluster, name, () => send(t, after, node, channel.key, { speed: SPEED }));
    };
    return finish(channel, name, await interrupt(startSecond));
  }

  /** The clip lacks the first and the last segment. */
  const clipOf = ({ channel, broadcast, duration_ms: durationMs }) =>
    channel.must('POST', '/clips', {
      broadcast,
      from_ms: 2100,
      to_ms: durationMs - 2500,
      title: 'Clip',
    });

  function assertPlays(t, what, path, expected, options) {
    return t.test(`${t.name}, ${what}`, async (t) => {
      await (await play(t, node.http + path, options)).assertPlayed(expected);
    });
  }

  async function assertBothPlay(t, vod, clip, { spans, cut = [] }, options) {
    const outside = [spans[0][0], spans.at(-1).at(-1)];
    const inside = spans.map((span) => span.filter((segment) => !outside.includes(segment)));
    await assertPlays(t, 'recording', vod.playlist, { spans, cut }, options);
    await assertPlays(
      t,
      'clip',
      clip.playlist,
      { spans: inside, cut: [...cut, ...outside] },
      options,
    );
  }

  await t.test('undisturbed', async (t) => {
    const vod = await record(t, 'plain', { count: 5 });
    await assertBothPlay(t, vod, await clipOf(vod), { spans: [range(0, 5)] });
  });

  await t.test('cut', async (t) => {
    const vod = await record(t, 'cut', { count: 13 });
    const { channel, broadcast } = vod;
    const clip = await clipOf(vod);
    for (const [from, to] of [
      [0, 3],
      [5, 8],
      [10, 13],
    ])
      await channel.must('POST', '/cut', {
        broadcast,
        from_ms: from * 2000 + 500,
        to_ms: to * 2000 - 500,
      });
    const expected = {
      spans: [
        [3, 4],
        [8, 9],
      ],
      cut: [0, 1, 2, 5, 6, 7, 10, 11, 12],
    };
    await assertPlays(t, 'recording', vod.playlist, expected);
    await assertPlays(t, 'recording for TVs', `${vod.playlist}?profile=tv`, expected);
    await assertPlays(t, 'clip', clip.playlist, expected);
  });

  const TWO_ENCODERS = { spans: [range(0, 2), range(LATER, 3)] };

  await t.test('reconnect', async (t) => {
    const vod = await recordTwoEncoders(t, 'reconnect', (startSecond) => startSecond());
    await assertBothPlay(t, vod, await clipOf(vod), TWO_ENCODERS);
  });

  await t.test('failover', async (t) => {
    const vod = await recordTwoEncoders(t, 'failover', (startSecond) =>
      withoutNode(cluster, input, startSecond),
    );
    await assertBothPlay(t, vod, await clipOf(vod), TWO_ENCODERS);
  });

  await t.test('Opus', async (t) => {
    const vod = await record(t, 'opus', { count: 5, audio: OPUS });
    await assertBothPlay(t, vod, await clipOf(vod), { spans: [range(0, 5)] });
  });

  await t.test('ladder on demand', async (t) => {
    const vod = await record(t, 'ladder', { count: 6, lines: LARGE });
    await watch(node, vod.playlist, ['source', `${LOW_LINES}p`]);
    await assertBothPlay(
      t,
      vod,
      await clipOf(vod),
      { spans: [range(0, 6)] },
      { wantsLowest: true },
    );
  });
});
