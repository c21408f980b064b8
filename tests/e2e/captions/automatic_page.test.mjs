// An owner turns automatic captions on in the web app, and viewers see them marked.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { inspect, launch, openAs, openTab, pressControl } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { SMALL } from '../lib/recording.mjs';
import { council, pause } from './council.mjs';
import { SENTENCES, speechFilm } from './speech.mjs';
import { startSpeechServer } from './speech_server.mjs';

let cluster, node, browser, server, film;
before(async () => {
  server = await startSpeechServer();
  const config = `${SMALL}media.ladder = none\nspeech.url = ${server.url}`;
  cluster = await Cluster.start(config, undefined, 1);
  [node] = cluster.nodes;
  browser = await launch();
  const path = join(cluster.dir, 'speech.mp4');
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
