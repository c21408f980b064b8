// The owner's one answer to who can watch, and the errors of class lists and user names.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { inspect, launch, openAs, openPage } from '../lib/browser.mjs';
import { Cluster } from '../lib/cluster.mjs';
import { SMALL, studio } from '../lib/recording.mjs';
import { account } from '../lib/room.mjs';
import { enter, PHONE } from '../videos/site.mjs';

const PAGE = '/-/go-live/mara/audience';
const GERMAN = { ...PHONE, locale: 'de' };
let cluster, browser, mara;

before(async () => {
  cluster = await Cluster.start(`${SMALL}accounts.signup = open`, undefined, 1);
  mara = await studio(cluster, 'mara');
  await account(cluster, 'pupil01');
  browser = await launch();
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

const open = (t, ...rest) => openAs(t, browser, cluster.nodes[0], ...rest);
const says = (page, people) => page.getByText(`Your live streams are open to ${people}.`).waitFor();

test('the studio and the form say the same, also on a public and a private site', async (t) => {
  const page = await open(t, mara.owner, '/-/go-live/mara');
  await says(page, 'everybody');
  await cluster.admin('PUT', '/api/admin/audience', { private: true });
  t.after(() => cluster.admin('PUT', '/api/admin/audience', { private: false }));
  await page.reload();
  await says(page, 'users who are logged in');
  await openPage(page, 'audience');
  await page.getByLabel('Who may watch').selectOption('invited');
  await page.getByLabel('Names of invited users').fill('pupil01');
  await says(page, 'your team and your guests (pupil01)');
  await inspect(page, 'who-watches');
  await page.use('Save');
  await page.getByText('Saved', { exact: true }).waitFor();
  await page.goto(`${cluster.nodes[0].http}/-/go-live/mara`);
  await says(page, 'your team and your guests (pupil01)');
});

test('one Save closes the stream before it opens the channel', async (t) => {
  const page = await open(t, mara.owner, PAGE);
  const changed = [];
  page.on('request', (r) => {
    if (r.method() === 'PUT' && r.url().includes('/audience'))
      changed.push(new URL(r.url()).pathname);
  });
  await page.getByLabel('Who may watch').selectOption('public');
  await page.getByLabel('Limit live streams to').selectOption('password');
  await page.getByLabel('Password of the broadcast').fill('open sesame');
  await says(page, 'people with the password');
  await page.use('Save');
  await page.use('Cancel');
  assert.deepEqual(changed, []);
  await page.use('Save');
  await page.use('Confirm');
  await page.getByText('Saved', { exact: true }).waitFor();
  assert.deepEqual(changed, ['/api/channels/mara/audience/live', '/api/channels/mara/audience']);
  await page.reload();
  await says(page, 'people with the password');
  await page.getByText('The rest of the channel is open to everybody.').waitFor();
});

test('a pasted list names all wrong lines at once, in German', async (t) => {
  const page = await open(t, mara.owner, PAGE, GERMAN);
  await page.locator('[name=audience]').selectOption('invited');
  await page.locator('[name=guests]').fill('a@example.org\npupil01\n"Schüler Zwei"\npupil33');
  await page.use('Speichern');
  await page.locator('[name=guests][aria-invalid=true]').waitFor();
  const text = (await page.getByRole('alert').allInnerTexts()).join(' ');
  assert.match(text, /Zeile 1.*a@example.org.*Zeile 3.*Schüler Zwei.*Zeile 4.*pupil33/s);
  await inspect(page, 'wrong-lines');
});

test('the sign-up says at the field what is wrong with a user name', async (t) => {
  const page = await open(t, undefined, '/-/signup', GERMAN);
  const field = page.locator('.field', { has: page.getByLabel('Benutzername') });
  const faults = {
    Pupil01: '„Pupil01“ ist vergeben',
    'Anna Berg': 'keine Leerzeichen',
    'jörg-b': 'nicht: ö -',
    'a@example.org': 'keine E-Mail-Adresse',
    x: '2 bis 25 Zeichen',
    admin: 'reserviert',
  };
  for (const [name, text] of Object.entries(faults)) {
    await enter(page, name);
    await field.getByRole('alert').getByText(text).waitFor();
  }
  await inspect(page, 'user-name');
});
