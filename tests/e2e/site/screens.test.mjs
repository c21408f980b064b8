// The screens of a branded site pass axe and fit their window, in German and in Arabic.
// WEIR_ALL_LOOKS=1 tries both widths and both themes in each language. WEIR_SHOTS names a folder
// for screenshots.
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { sampleVideos, takeout } from '../import/exports.mjs';
import { launch, openAs, pressOn } from '../lib/browser.mjs';
import { top, until } from '../lib/cluster.mjs';
import { publish } from '../lib/stream.mjs';
import { startShowcase } from './showcase.mjs';

const axe = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');

const HEIGHTS = { 390: 844, 1440: 900 };
const USUAL_LOOKS = { de: [[390, 'dark']], ar: [[1440, 'light']] };
const ALL_LOOKS = [390, 1440].flatMap((width) => ['dark', 'light'].map((theme) => [width, theme]));

const CAPTIONS = `WEBVTT

00:00.000 --> 00:04.000
Heute kürzen wir Brüche, und zwar ${'W'.repeat(60)}.

00:04.000 --> 00:08.000
أحضروا القلم والحبر.
`;

const press = (key) => (page, texts) =>
  pressOn(page.getByRole('button', { name: texts[key] }).first());

/** On a phone, a live channel starts with its chat. */
const showAbout = (page, texts) => page.getByRole('tab', { name: texts.aboutTab }).click();
const showCaptions = (page, texts) => page.getByRole('tab', { name: texts.captionsTab }).click();

async function searchTranscript(page, texts) {
  await page.getByRole('searchbox', { name: texts.searchTranscript }).fill('brüche');
}

const correctCue = (page) => pressOn(page.locator('.cue-list button').first());

const withVideos = (action) => async (page, texts) => {
  await page.getByLabel(texts.selectShownVideos).check();
  await press(action)(page, texts);
};

async function report(page, texts) {
  await showAbout(page, texts);
  await press('report')(page, texts);
}

async function changeWeek(page, texts) {
  await press('edit')(page, texts);
  await press('eventWeek')(page, texts);
}

async function askForHelp(page) {
  await page.locator('.chat.loaded textarea').fill('/help ');
  await page.keyboard.press('Enter');
}

/** The first two videos can't be told apart. */
async function chooseExport(page) {
  const titles = ['Treffen', 'Treffen', 'W'.repeat(100)];
  const videos = sampleVideos(3).map((video, i) => ({ ...video, title: titles[i] }));
  await page.locator('.import input').first().setInputFiles(takeout(site.cluster.dir, { videos }));
}

const withExport = (action) => async (page, texts) => {
  await chooseExport(page);
  await press(action)(page, texts);
};

async function openColumns(page, texts) {
  await chooseExport(page);
  await page.locator('.import summary').click();
  await press('importAssignColumns')(page, texts);
}

/** By person: name, path, a selector of what is loaded last, and a step that leads there. */
const SCREENS = {
  visitor: [
    ['home', '/', '.site-welcome'],
    ['chat-overlay', '/-/chat-overlay/mara', '.overlay-chat li'],
    ['terms', '/-/page/terms', 'table'],
    ['found', '/-/search?q=mara', 'main a[href="/mara"]'],
    ['api', '/-/api', '.directory li'],
    ['api-operation', '/-/api/chat/banUser', '.example'],
    ['signup', '/-/signup', '.site-consent'],
    ['code', '/-/login', '.user-code', press('codeOffer')],
    ['join', '/-/join', '.note.warn'],
    ['password', '/layla', 'input[type=password]'],
    ['report', '/mara', 'dialog form', report],
    ['closed-recording', '/mara/vod/BROADCAST', '.empty .btn'],
  ],
  teo: [
    ['channel', '/mara', 'img.banner', showAbout],
    ['link', '/-/link', '[name=user_code]'],
    ['admit-player', '/-/admit-player/mara', '.empty p'],
    ['closed-broadcast', '/sora', '.watch .paywall'],
    ['event', '/mara/event/EVENT', '.note.warn'],
    ['for-subscribers', '/noor', '.paywall form'],
    ['paywall-tiers', '/noor', '.tiers', (page) => page.locator('.paywall summary').click()],
    ['subscribe', '/mara', '.tiers', (page) => page.locator('.support').first().click()],
    ['player-menu', '/mara/vod/BROADCAST', '.player .menu:not([hidden])', press('playerOptions')],
    ['transcript', '/mara/vod/BROADCAST?transcript=de', '.cue-list mark', searchTranscript],
    ['passages', '/mara/videos?q=brüche', '.passages mark'],
    ['clip', '/mara/vod/BROADCAST', '.clip-preview', press('clip')],
    ['profile', '/-/account', 'input[name=shown_name]'],
    ['paid', '/-/account/payments', '.list li'],
  ],
  mara: [
    ['menu', '/', '.menu .languages', press('yourMenu')],
    ['studio', '/-/go-live/mara', '.chat.loaded .message'],
    ['settings', '/-/go-live/mara/settings', '[name=no_recording]'],
    ['embedding', '/-/go-live/mara/embedding', '[name=embed_sites]'],
    ['chat-rules', '/-/go-live/mara/chat', '[name=chat_rules]'],
    ['source', '/-/go-live/mara/source', '[name=address]'],
    ['restream', '/-/go-live/mara/restream', '[name=server]'],
    ['payout', '/-/go-live/mara/payout', '[name=details]'],
    ['schedule', '/-/go-live/mara/schedule', '.list li'],
    ['holidays', '/-/go-live/mara/schedule', 'dialog .holiday', press('holidaysChange')],
    ['edit-event', '/-/go-live/mara/schedule', 'dialog [name=exceptions]', changeWeek],
    ['look', '/-/go-live/mara/look', '.artwork.offline'],
    ['broadcasts', '/-/go-live/mara/broadcasts', 'a[href*="/vod/"]'],
    ['video-editor', '/-/go-live/mara/videos?edit=BROADCAST', '[name=chapters]'],
    ['bulk-audience', '/-/go-live/mara/videos', 'dialog form', withVideos('audienceTab')],
    ['bulk-collect', '/-/go-live/mara/videos', 'dialog form', withVideos('addToCollection')],
    ['bulk-delete', '/-/go-live/mara/videos', 'dialog form', withVideos('delete')],
    ['collections', '/-/go-live/mara/collections', '.ordered li'],
    ['collection-editor', '/-/go-live/mara/collections?edit=COLLECTION', '.ordered li'],
    ['import', '/-/go-live/mara/import', '.import input'],
    ['import-review', '/-/go-live/mara/import', '.import tbody', chooseExport],
    ['import-pairing', '/-/go-live/mara/import', 'dialog form', withExport('importPair')],
    ['import-columns', '/-/go-live/mara/import', 'dialog form', openColumns],
    [
      'import-result',
      '/-/go-live/mara/import',
      '[data-step=result] .main',
      withExport('importStart'),
    ],
    ['trash', '/-/go-live/mara/trash', '.panel .box'],
    ['storage', '/-/go-live/mara/storage', '[name=retain_mib]'],
    ['library', '/mara/videos', '.card h3'],
    ['collection', '/mara/collection/COLLECTION', '.card h3'],
    [
      'recording-audience',
      '/-/go-live/mara/videos?edit=BROADCAST',
      'dialog [name=audience]',
      press('audienceTab'),
    ],
    ['captions', '/mara/vod/BROADCAST', 'input[type=file]', showCaptions],
    ['correction', '/mara/vod/BROADCAST?transcript=de', '.correction textarea', correctCue],
    ['automatic-captions', '/-/go-live/mara/captions', '[name=auto_captions]'],
    ['alerts', '/-/go-live/mara/alerts', '.alert-stage'],
    ['statistics', '/-/go-live/mara/statistics', '.chart svg'],
    ['webhooks', '/-/go-live/mara/webhooks', 'article li'],
    ['add-webhook', '/-/go-live/mara/webhooks', 'dialog form', press('hookAdd')],
    ['money', '/-/go-live/mara/money', '.price'],
    ['supporters', '/-/go-live/mara/supporters', '.list li'],
    ['commands', '/dock/mara', 'dialog code', askForHelp],
    ['select-many', '/-/moderate/mara', '.picks li', press('selectMany')],
  ],
  noor: [
    ['studio-note', '/-/go-live/noor', '.panel a[href$=audience]'],
    ['audience', '/-/go-live/noor/audience', '[name=audience]'],
    ['guests', '/-/go-live/noor/guests', '.secret', press('makeAddresses')],
  ],
  ada: [
    ['steps-note', '/-/go-live', 'a[href="/-/admin/steps"]'],
    ['steps', '/-/admin/steps', '.list li'],
    ['site', '/-/admin/site', '.site-color'],
    ['joining', '/-/admin/access', '[role=switch]'],
    ['groups', '/-/admin/groups', '.list li'],
    ['group', '/-/admin/groups', 'textarea', press('edit')],
    ['policy', '/-/admin/policy', '[name=quota_mib]'],
    ['prices', '/-/admin/prices', '.price'],
    ['pages', '/-/admin/pages', 'textarea'],
    ['overview', '/-/admin', '.list li'],
    ['mail', '/-/admin/mail?step=mail', '.note .btn'],
    ['tasks', '/-/admin/tasks', '#tasks'],
    ['relays', '/-/admin/relays', 'article'],
    ['trust', '/-/admin/relays', 'dialog form', press('staffActions.trust_relay')],
    ['channels', '/-/admin/channels', '.panel a[href="/mara"]'],
    ['new-channel', '/-/admin/channels', 'dialog form', press('newChannel')],
    ['subscriptions', '/-/admin/subscriptions', '.list li'],
    ['payments', '/-/admin/payments', '.list li'],
    ['refund', '/-/admin/payments', 'dialog form', press('refund')],
    ['payee', '/-/admin/payouts', '.payee', press('payoutDetails')],
    ['site-webhooks', '/-/admin/webhooks', 'article li'],
  ],
};

let site, browser;
before(async () => {
  site = await startShowcase();
  await site.cluster.admin('POST', '/api/admin/groups', { name: 'W'.repeat(60) });
  const { mara } = site.people;
  const path = '/api/channels/mara/collections';
  site.collection = (await mara.must('POST', path, { title: 'W'.repeat(60) })).collection;
  await mara.must('POST', `${path}/${site.collection}/videos`, { broadcasts: [site.broadcast] });
  const captions = `/api/channels/mara/broadcasts/${site.broadcast}/captions`;
  await mara.must('PUT', `${captions}/de`, Buffer.from(CAPTIONS));
  await mara.must('PUT', `${captions}/ar`, Buffer.from(CAPTIONS));
  browser = await launch();
});
after(async () => {
  await browser?.close();
  await site?.stop();
});

function textsOf(language) {
  const folder = join(top, 'clients/web/texts', language);
  const read = (file) => JSON.parse(readFileSync(join(folder, file), 'utf8'));
  return Object.assign({}, ...readdirSync(folder).map(read));
}

/** In the page: the boxes, dialogs and buttons whose content is wider than they are. */
function tooWide() {
  const frames = [...document.querySelectorAll('html, dialog, .box, .note, .btn, .chip')];
  return frames
    .filter((frame) => frame.scrollWidth > frame.clientWidth + 1 && !frame.matches('.table'))
    .map(
      (frame) => `too wide: ${frame.localName}.${frame.className} ${frame.innerText.slice(0, 40)}`,
    );
}

async function violations() {
  const found = await globalThis.axe.run(document, { resultTypes: ['violations'] });
  return found.violations.map((v) => `${v.id}: ${v.nodes[0].html}`);
}

/** The page has its new size, and no transition is under way. */
function atRest() {
  const isMoving = document.getAnimations().some((a) => a instanceof CSSTransition);
  return !isMoving && document.querySelector('[aria-busy=true]') === null;
}

async function faultsIn(page, name, [width, colorScheme]) {
  await page.setViewportSize({ width, height: HEIGHTS[width] });
  await page.emulateMedia({ colorScheme });
  await until(`${name} is at rest`, () => page.evaluate(atRest));
  const faults = [...(await page.evaluate(violations)), ...(await page.evaluate(tooWide))];
  const look = `${name}-${width}-${colorScheme}`;
  if (process.env.WEIR_SHOTS) {
    const fullPage = (await page.locator('dialog[open]').count()) === 0;
    await page.evaluate(() => scrollTo(0, 0));
    await page.screenshot({ path: join(process.env.WEIR_SHOTS, `${look}.png`), fullPage });
  }
  return faults.map((fault) => `${look}: ${fault}`);
}

async function show(page, texts, [, path, selector, step]) {
  const filled = path
    .replace('EVENT', site.event)
    .replace('BROADCAST', site.broadcast)
    .replace('COLLECTION', site.collection);
  await page.goto(site.cluster.nodes[0].http + filled);
  await step?.(page, texts);
  await page.locator(selector).first().waitFor({ state: 'attached' });
  await page.evaluate(axe);
}

/** `prepare` changes the site for the time of a test. */
function testScreens(title, who, screens, prepare = () => undefined) {
  for (const [locale, direction] of Object.entries({ de: 'ltr', ar: 'rtl' })) {
    const looks = process.env.WEIR_ALL_LOOKS ? ALL_LOOKS : USUAL_LOOKS[locale];
    const texts = textsOf(locale);
    test(`${title} in ${locale}`, async (t) => {
      await prepare(t);
      const [[width]] = looks;
      const options = { locale, viewport: { width, height: HEIGHTS[width] } };
      const [node] = site.cluster.nodes;
      const page = await openAs(t, browser, node, site.people[who], '/-/page/contact', options);
      assert.equal(await page.locator('html').getAttribute('dir'), direction);
      const faults = [];
      for (const screen of screens) {
        await show(page, texts, screen);
        for (const look of looks)
          faults.push(...(await faultsIn(page, `${screen[0]}-${locale}`, look)));
      }
      assert.deepEqual(faults, []);
    });
  }
}

for (const [who, screens] of Object.entries(SCREENS)) {
  testScreens(`the screens of ${who}`, who, screens);
}

const openIn = (t, who, path, locale) =>
  openAs(t, browser, site.cluster.nodes[0], site.people[who], path, { locale });

test('the actions for videos share one line on a wide screen', async (t) => {
  const page = await openIn(t, 'mara', '/-/go-live/mara/broadcasts', 'ar');
  const buttons = page.locator('.bulk-bar > .btn');
  await buttons.nth(3).waitFor();
  const tops = await buttons.evaluateAll((all) => all.map((button) => button.offsetTop));
  assert.equal(new Set(tops).size, 1);
});

test('the charts of the statistics run from right to left in Arabic', async (t) => {
  const page = await openIn(t, 'mara', '/-/go-live/mara/statistics', 'ar');
  const drawing = page.locator('.chart svg').first();
  assert.ok(await drawing.evaluate((svg) => getComputedStyle(svg).transform.includes('(-1,')));
  const scale = await page.locator('.chart-values').first().boundingBox();
  assert.ok(scale.x > (await drawing.boundingBox()).x);
});

test('the cards of followed channels have the owner’s display name', async (t) => {
  const path = '/api/channels/mara';
  await site.people.mara.must('PUT', `${path}/audience/${site.broadcast}`, { audience: 'public' });
  const listed = async () => (await site.cluster.nodes[0].json(`${path}/broadcasts`)).broadcasts;
  await until('the public recording', async () => (await listed()).length === 1);
  const page = await openIn(t, 'teo', '/', 'en');
  for (const part of ['.directory li', '.card']) {
    await page.locator(part).getByText('Mara Müller-Lüdenscheidt').first().waitFor();
  }
});

async function makeSitePrivate(t) {
  await site.cluster.admin('PUT', '/api/admin/audience', { private: true });
  t.after(() => site.cluster.admin('PUT', '/api/admin/audience', { private: false }));
}

async function goLive(t) {
  const { stream_key: key } = await site.people.mara.must('POST', '/api/channels/mara/key');
  const url = `${site.cluster.nodes[0].rtmp}/${key}`;
  const encoder = publish(url, undefined, 'testsrc2=size=320x180:rate=15');
  t.after(() => encoder.stop());
}

testScreens('a private site', 'visitor', [['private-site', '/', '.empty .btn']], makeSitePrivate);
testScreens('the live studio', 'mara', [['live-studio', '/-/go-live/mara', 'video']], goLive);
