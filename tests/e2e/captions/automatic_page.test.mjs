// An owner turns automatic captions on in the web app, and viewers see them marked.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { inspect, launch, openAs, openTab, pressControl } from '../lib/browser.mjs';
import { MovableClock } from '../lib/clock.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { SMALL } from '../lib/recording.mjs';
import { council, pause, PHONE } from './council.mjs';
import { sendFilm } from './live_show.mjs';
import { SENTENCES, speechFilm } from './speech.mjs';
import { startSpeechServer } from './speech_server.mjs';

/** Shorter ones may end meanwhile, and a jump of the clock would then end the task's lease. */
const SKIPPED_PAUSE_MS = 5000;
const clock = new MovableClock();
let cluster, node, browser, server, path, film;
before(async () => {
  server = await startSpeechServer();
  const config = `${SMALL}media.ladder = none\nspeech.url = ${server.url}`;
  const prepare = (one) => (one.env = clock.environmentIn(one.cluster.dir));
  cluster = await Cluster.start(config, undefined, 1, { prepare, direct: 'it shifts the clock' });
  [node] = cluster.nodes;
  browser = await launch();
  path = join(cluster.dir, 'speech.mp4');
  await speechFilm(path, { sentences: SENTENCES.slice(0, 2) });
  film = readFileSync(path);
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
  await server?.close();
});

const transcribe = () => `The vote on item ${server.requests.length}`;

test('the settings say what is missing, and caption earlier recordings', async (t) => {
  server.script = transcribe;
  const town = await council(cluster, 'town');
  const id = await town.add('Council meeting', film);
  const page = await openAs(t, browser, node, town.owner, '/-/go-live/town/captions');
  await page.getByText('The channel has no language').waitFor();
  await page.getByRole('definition').getByText('127.0.0.1').waitFor();
  await page.getByText('Their audio is not sent').waitFor();
  await page.getByLabel('What gets captions').selectOption('Recordings and uploads');
  await page.use('Save');
  await page.use('Caption earlier recordings');
  await page.getByRole('alert').getByText('Choose the channel’s language first').waitFor();
  await inspect(page, 'automatic-settings');
  await town.must('POST', '', { language: 'en' });
  await page.use('Caption earlier recordings');
  await page.getByText('Recordings added: 1. Still to be captioned: 0.').waitFor();

  const viewer = await openAs(t, browser, node, undefined, `/town/vod/${id}`);
  await pause(viewer);
  await viewer.getByText('Automatic captions. They may contain mistakes.').waitFor();
  await viewer.locator('.cue-list').getByText('The vote on item').first().waitFor();
  await pressControl(viewer, 'Captions');
  await viewer.locator('.player').getByText('English (automatic)').first().waitFor();
  await town.caption(id, 'de', [[1, 'Die Abstimmung']]);
  const choices = viewer.getByRole('menuitemradio', {
    name: /English|Deutsch/,
    includeHidden: true,
  });
  await until('both languages', async () => (await choices.count()) === 2);
  assert.deepEqual(await choices.allTextContents(), ['English (automatic)', 'Deutsch']);
});

test('a recording shows the fault of the speech server, and then its captions', async (t) => {
  const club = await council(cluster, 'club');
  await club.must('POST', '', { language: 'en' });
  const id = await club.add('General meeting', film);
  const page = await openAs(t, browser, node, club.owner, `/club/vod/${id}`);
  await openTab(page, 'Captions');
  await page.getByRole('link', { name: 'Set up automatic captions' }).waitFor();
  await club.must('PUT', '/settings', { auto_captions: 'recordings' });
  await page.reload();
  await openTab(page, 'Captions');
  server.script = () => ({ status: 503, body: '{}' });
  await page.use('Caption automatically');
  await page.getByText('Automatic captions are delayed').waitFor();
  await page.locator('.note.warn [lang=en]').waitFor();
  await inspect(page, 'transcription');
  server.script = transcribe;
  await page.getByText('Automatic captions are finished').waitFor();
  await page.getByRole('link', { name: 'Correct: English (automatic)' }).click();
  await page.locator('.cue-list').getByText('The vote on item').first().waitFor();
});

test('Go live says that captions are missing', async (t) => {
  const hall = await council(cluster, 'hall');
  await hall.must('POST', '', { language: 'en' });
  await hall.must('PUT', '/settings', { auto_captions: 'live' });
  server.script = () => ({ status: 503, body: '{}' });
  const encoder = sendFilm(path, `${node.rtmp}/${hall.key}`, { loops: true });
  t.after(() => encoder.kill());
  const note = (page) => page.getByRole('status').filter({ hasText: 'captions are missing' });
  for (const [name, options] of Object.entries({ wide: {}, phone: PHONE })) {
    const page = await openAs(t, browser, node, hall.owner, '/-/go-live/hall', options);
    await note(page).getByText('The speech server does not respond correctly').waitFor();
    await note(page).scrollIntoViewIfNeeded();
    await inspect(page, `captions-note-${name}`);
    assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth));
    await page.close();
  }
  await hall.must('PUT', '/settings', { auto_captions: 'off' });
});

test('the work stops after nine rejections, says why, and can be started again', async (t) => {
  const guild = await council(cluster, 'guild');
  await guild.must('POST', '', { language: 'de' });
  await guild.must('PUT', '/settings', { auto_captions: 'recordings' });
  server.script = () => ({ status: 400, body: '{}' });
  const id = await guild.add('Versammlung', film);
  const skipPauses = async () => {
    const now = await guild.must('GET', `/broadcasts/${id}/transcription`);
    const pauseMs = (now.retry_at_ms ?? 0) - clock.now();
    if (pauseMs > SKIPPED_PAUSE_MS) clock.advance(Math.ceil(pauseMs / 1000));
    return now.state === 'stopped';
  };
  await until('the stop', skipPauses, 300_000);
  assert.equal(server.requests.filter(({ fields }) => fields.language === 'de').length, 9);

  const page = await openAs(t, browser, node, guild.owner, `/guild/vod/${id}`);
  await openTab(page, 'Captions');
  const note = page.locator('.note.warn', { hasText: 'Automatic captions have stopped' });
  await note.getByText('The speech server keeps rejecting this audio').waitFor();
  server.script = transcribe;
  await page.use('Caption automatically');
  await page.getByText('Automatic captions are finished').waitFor();
  const start = page.getByRole('button', { name: 'Caption automatically' });
  assert.equal(await start.count(), 0);
  assert.equal(await page.locator('select[name=language]').inputValue(), 'de');
  await page.use(/^Delete: .*automatic/);
  await page.getByRole('dialog').getByRole('button', { name: 'Delete' }).click();
  await start.waitFor();
  await page.goto(`${node.http}/-/go-live/guild/storage`);
  await page.getByText(/Audio recognised for automatic captions: 0:\d\d/).waitFor();
  await inspect(page, 'recognised-time');
});
