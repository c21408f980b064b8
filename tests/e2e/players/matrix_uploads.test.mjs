// Unmodified players play uploads.
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { watch } from '../recordings/ladder.mjs';
import { uploader } from '../uploads/upload.mjs';
import { startPlayers } from './matrix/audience.mjs';
import { LARGE, LOW_LINES, makeFilm, OPUS } from './matrix/film.mjs';
import { range, startSite } from './matrix/site.mjs';

test('uploads', async (t) => {
  const cluster = await startSite(t, 1);
  const [node] = cluster.nodes;
  const play = await startPlayers(t);
  const mara = await uploader(cluster, 'mara');

  async function upload(options) {
    const film = await makeFilm(cluster.dir, options);
    return mara.published(await mara.send(readFileSync(film)));
  }

  await t.test('undisturbed', async (t) => {
    const { playlist } = await upload({ count: 3 });
    const audience = await play(t, node.http + playlist);
    await audience.assertPlayed({ spans: [range(0, 3)] });
  });

  await t.test('cut', async (t) => {
    const { playlist, broadcast } = await upload({ count: 6 });
    await mara.must('POST', '/cut', { broadcast, from_ms: 4000, to_ms: 8000 });
    const audience = await play(t, node.http + playlist);
    await audience.assertPlayed({ spans: [range(0, 2), range(4, 2)], cut: [2, 3] });
  });

  await t.test('Opus', async (t) => {
    const { playlist } = await upload({ count: 3, audio: OPUS });
    const audience = await play(t, node.http + playlist);
    await audience.assertPlayed({ spans: [range(0, 3)] });
  });

  await t.test('ladder on demand', async (t) => {
    const { playlist } = await upload({ count: 5, lines: LARGE });
    await watch(node, playlist, ['source', `${LOW_LINES}p`]);
    const audience = await play(t, node.http + playlist, { wantsLowest: true });
    await audience.assertPlayed({ spans: [range(0, 5)] });
  });
});
