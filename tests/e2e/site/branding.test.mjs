// The site's name, logo, colour and pages: the operator's form, mails, consent, the home channel.
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { PushService } from '../accounts/push_service.mjs';
import { inspect, launch, openAs, openPage } from '../lib/browser.mjs';
import { Cluster, freePorts, until } from '../lib/cluster.mjs';
import { Member } from '../lib/members.mjs';
import { Mailbox, Person, signUpReady } from '../lib/people.mjs';
import { openProvider } from '../lib/provider.mjs';
import { picture } from '../lib/room.mjs';

const NAME = 'Hill: <School>';
const COLOR = '#ffff00';
const WELCOME = 'Lessons are live here.';
const PASSWORD = 'correct horse';
const folder = mkdtempSync(join(tmpdir(), 'weir-push-'));
let cluster, browser, mailbox, provider, pushes, pupil;

before(async () => {
  const [mailPort, providerPort, pushPort] = await freePorts(3);
  mailbox = await Mailbox.open(mailPort);
  pushes = await PushService.open(pushPort, folder);
  const config = [
    'accounts.signup = open',
    `mail.server = smtp://127.0.0.1:${mailPort}`,
    'mail.from = weir@example.org',
    `push.hosts = 127.0.0.1:${pushPort}`,
    `push.ca = ${pushes.ca}`,
    `oidc.issuer = http://127.0.0.1:${providerPort}`,
    'oidc.client = weir',
    'oidc.secret = secret',
    'oidc.name = Example',
  ];
  cluster = await Cluster.start(config.join('\n'));
  provider = await openProvider(providerPort, {
    client_id: 'weir',
    client_secret: 'secret',
    redirect_uris: cluster.nodes.map((node) => `${node.https}/api/oidc/return`),
  });
  browser = await launch();
  await signUpReady(cluster);
});
after(async () => {
  await browser?.close();
  await provider?.close();
  await cluster?.stop();
  await mailbox?.close();
  await pushes?.close();
  rmSync(folder, { recursive: true, force: true });
});

async function allNodesHave(what, isIn) {
  for (const node of cluster.nodes) {
    await until(`${what} on ${node.name}`, async () =>
      isIn((await node.json('/api/site')).settings),
    );
  }
}

async function change(settings) {
  await cluster.admin('PUT', '/api/admin/site/settings', settings);
  await allNodesHave('the settings', (known) =>
    Object.entries(settings).every(([name, value]) => known[name] === value),
  );
}

/** The mail to the address that has these words, with decoded headers and parts. */
async function mailWith(address, words) {
  const find = () => mailbox.mails.find((m) => m.to.includes(address) && m.text.includes(words));
  const { text } = await until(`a mail with "${words}"`, find);
  const decode = (base64) => Buffer.from(base64, 'base64').toString();
  const header = (name) =>
    new RegExp(`^${name}:(.*(\r\n .*)*)`, 'm')
      .exec(text)[1]
      .replace(/\s+=\?UTF-8\?B\?(.*?)\?=/g, (_, word) => decode(word))
      .replaceAll('\r\n', '')
      .trim();
  const html = /base64\r\n\r\n([^-]*)--=_\S+--\r\n$/.exec(text)?.[1];
  return { from: header('From'), subject: header('Subject'), text, html: html && decode(html) };
}

async function signUp(name, members = {}) {
  const person = new Person(cluster);
  const email = `${name}@example.org`;
  await person.must('POST', '/api/signup', { name, password: PASSWORD, email, ...members });
  return Object.assign(person, { email });
}

async function visit(t, url) {
  const context = await browser.newContext();
  t.after(() => context.close());
  const page = await context.newPage();
  await page.goto(url);
  return page;
}

const acceptedBy = (page) =>
  page.evaluate(async () => (await (await fetch('/api/me/export')).json()).consent);

test('a site that has set nothing sends plain mails', async () => {
  const { email } = await signUp('early');
  const { from, subject, text } = await mailWith(email, 'Hello early');
  assert.deepEqual([from, subject], ['Weir <weir@example.org>', 'Confirm your e-mail address']);
  assert.match(text, /^Content-Type: text\/plain.*ignore this mail\.\r\n$/ms);
  assert.doesNotMatch(text, /multipart/);
});

test('the operator sets name, colour, welcome text, logo and pages in the form', async (t) => {
  const [first, second] = cluster.nodes;
  const head = await Member.join(cluster, 'head');
  await cluster.admin('PUT', '/api/admin/users/head/role', { role: 'operator' });
  await until('the role', async () => {
    const headers = { Authorization: `Bearer ${head.token}` };
    return (await first.fetch('/api/admin/site/settings', { headers })).ok;
  });
  const page = await openAs(t, browser, first, head, '/-/admin/site');
  const name = page.getByLabel('Name of the site');
  await name.fill(NAME);
  await page.getByLabel('Colour', { exact: true }).fill(COLOR);
  await page.getByLabel('Welcome text').fill(WELCOME);
  await page.use('Save');
  await page.getByRole('banner').getByText(NAME).waitFor();
  const file = { name: 'logo.png', mimeType: 'image/png', buffer: picture(1) };
  await page.getByRole('region', { name: 'Logo' }).locator('[type=file]').setInputFiles(file);
  await page.use('Save');
  await page.locator('link[rel=icon][href^="/api/site/logo"]').waitFor({ state: 'attached' });
  await openPage(page, 'pages');
  const terms = page.getByRole('textbox', { name: 'Terms' });
  await terms.fill('## Conduct\n\nBe **kind**. <script>alert(1)</script>');
  await page.use('Save');
  await page.getByRole('link', { name: 'Show' }).waitFor();
  await inspect(page, 'site-form');
  await allNodesHave('the terms', ({ pages }) => pages?.includes('terms'));

  const visitor = await openAs(t, browser, second, undefined, '/');
  await visitor.getByText(WELCOME).waitFor();
  assert.ok((await visitor.title()).includes(NAME));
  await inspect(visitor, 'branded-home');
  await visitor.getByRole('contentinfo').getByRole('link', { name: 'Terms' }).click();
  await visitor.getByRole('heading', { name: 'Conduct' }).waitFor();
  await visitor.getByText('<script>alert(1)</script>').waitFor();
});

test('link previews and the web app have name, logo and colour', async () => {
  const node = cluster.nodes[2];
  const { logo } = (await node.json('/api/site')).settings;
  assert.equal((await node.get(logo)).headers.get('content-type'), 'image/webp');
  await until('the manifest and the preview', async () => {
    const { name, theme_color: color, icons } = await node.json('/site.webmanifest');
    assert.deepEqual([name, color, icons[0].src], [NAME, COLOR, logo]);
    const html = await (await node.get('/')).text();
    assert.match(html, /"og:site_name" content="Hill: &lt;School&gt;"/);
    assert.match(html, /"og:image" content="http[^"]*\/api\/site\/logo/);
    return html.includes(`<meta name="theme-color" content="${COLOR}">`);
  });
});

test('a sign-up must accept the terms', async (t) => {
  const refused = { name: 'hasty', password: PASSWORD };
  assert.equal((await new Person(cluster).ask('POST', '/api/signup', refused)).error, 'consent');
  const page = await visit(t, `${cluster.nodes[1].https}/-/signup`);
  await page.locator('[name=name]').fill('hasty');
  await page.locator('[name=password]').fill(PASSWORD);
  await page.locator('[name=consent]:invalid').check();
  await page.locator('form').getByRole('button', { name: 'Sign up' }).click();
  await page.waitForURL('**/account');
  assert.match((await acceptedBy(page)).terms, /^[0-9a-f]{64}$/);
});

test('so must a sign-up through OpenID', async (t) => {
  const page = await visit(t, `${cluster.nodes[2].https}/-/login`);
  await page.getByRole('link', { name: 'Log in with Example' }).click();
  await page.locator('[name=login]').fill('Ada');
  await page.locator('[name=password]').fill('any');
  await page.locator('[type=submit]').click();
  await page.locator('button[type=submit]:has-text("Continue")').click();
  await page.waitForURL('**/signup?*');
  const error = await page.evaluate(async () => {
    const answer = await fetch('/api/signup', { method: 'POST', body: '{"name":"ada"}' });
    return (await answer.json()).error;
  });
  assert.equal(error, 'consent');
  await page.locator('[name=consent]:invalid').check();
  await page.locator('form').getByRole('button', { name: 'Sign up' }).click();
  await page.waitForURL('**/account');
  assert.match((await acceptedBy(page)).terms, /^[0-9a-f]{64}$/);
});

test('mails and authenticator apps name the site', async () => {
  pupil = await signUp('pupil', { consent: true });
  const { from, subject, text, html } = await mailWith(pupil.email, 'Hello pupil');
  assert.equal(from, `"${NAME}" <weir@example.org>`);
  assert.equal(subject, `[${NAME}] Confirm your e-mail address`);
  assert.match(text, /\r\n-- \r\nHill: <School>\r\nhttp\S+\r\nTerms: \S+\/-\/page\/terms\r\n\r\n/);
  assert.match(html, /solid #ffff00"><img [^>]*\/api\/site\/logo[^>]*> <b[^>]*>Hill: &lt;School/);
  const code = await mailbox.code(pupil.email, 'verify');
  assert.match(html, new RegExp(`<a href="[^"]*/verify\\?code=${code}">`));
  await pupil.must('POST', '/api/verify', { code });

  const { url } = await pupil.must('POST', '/api/me/factor', { password: PASSWORD });
  assert.match(url, /^otpauth:\/\/totp\/(Hill%20%20%3CSchool%3E):pupil\?secret=\w+&issuer=\1$/);
});

test("a reminder has the logo, the display name and the reader's language", async () => {
  const teacher = await signUp('teacher', { consent: true });
  await teacher.must('POST', '/api/channels', {});
  await teacher.must('PUT', '/api/me/shown-name', { shown_name: 'Frau <Ünal>' });
  await pupil.must('PUT', '/api/me/language', { language: 'de' });
  pushes.key = (await pupil.must('GET', '/api/me/notifications')).push_key;
  const phone = pushes.browser();
  await pupil.must('POST', '/api/me/push', phone.subscription);
  await change({ name: 'Hügel "Schule"' });

  const start = new Date(Date.now() + 5 * 60_000).toISOString().slice(0, 16);
  const title = 'https://example.org/"><b>Maths';
  const path = '/api/channels/teacher/schedule';
  const { id } = await teacher.must('POST', path, { title, start, zone: 'UTC' });
  await pupil.must('PUT', `${path}/${id}/reminder`);
  const { from, subject, html } = await mailWith(pupil.email, id);
  assert.equal(from, 'Hügel "Schule" <weir@example.org>');
  assert.equal(subject, '[Hügel "Schule"] Frau <Ünal> (@teacher) beginnt bald');
  assert.ok(html.includes('<div dir="auto">https://example.org/&quot;&gt;&lt;b&gt;Maths</div>'));
  assert.match(html, new RegExp(`Frau &lt;Ünal&gt;.*<a href="[^"]*${id}">.*>Nutzungsbed`, 's'));
  const push = await until('the push', () => phone.messages[0]);
  assert.equal(push.shown_name, 'Frau <Ünal>');
  assert.match(push.icon, /^\/api\/site\/logo\?v=/);
});

test('a channel is the home page, while it is public', async (t) => {
  const node = cluster.nodes[1];
  await change({ home_channel: 'teacher' });
  await until('the first page', async () =>
    (await (await node.get('/')).text()).includes('"home_channel"'),
  );
  const page = await openAs(t, browser, node, undefined, '/');
  await page.getByRole('tab', { name: 'Videos' }).waitFor();
  await page.getByText(WELCOME).waitFor();
  await page.getByRole('link', { name: 'Terms' }).waitFor();
  assert.equal(new URL(page.url()).pathname, '/');
  await inspect(page, 'home-channel');
  await cluster.admin('PUT', '/api/channels/teacher/audience', { audience: 'users' });
  await allNodesHave('no home channel', (known) => known.home_channel === undefined);
});

async function putImage(kind, size) {
  const headers = { 'x-weir-secret': cluster.secret };
  const request = { method: 'PUT', headers, body: picture(1, size) };
  assert.equal((await cluster.nodes[0].fetch(`/api/admin/site/${kind}`, request)).status, 200);
}

test('on a phone, a private site opens with its own name, welcome and images', async (t) => {
  await putImage('logo', '480x96');
  await putImage('cover', '640x360');
  await cluster.admin('PUT', '/api/admin/audience', { private: true });
  await change({ name: NAME, color: '#cc0000', welcome: 'Help: https://example.org/help.' });
  await until('the first page', async () => {
    const html = await (await cluster.nodes[1].fetch('/')).text();
    return ['"wide_logo"', '"cover"', 'org/help', '#cc0000'].every((part) => html.includes(part));
  });
  const page = await visit(t, cluster.nodes[1].https);
  await page.setViewportSize({ width: 390, height: 844 });
  await page.getByText('Private site').waitFor();
  await page.getByRole('heading', { name: NAME }).waitFor();
  await page.locator('a[href="https://example.org/help"]').waitFor();
  await page.locator('img[src^="/api/site/cover"]').evaluate((image) => image.decode());
  const { height, ratio } = await page.locator('.logo img').evaluate(async (image) => {
    await image.decode();
    const own = image.naturalWidth / image.naturalHeight;
    return { height: image.width / own, ratio: own };
  });
  assert.equal(ratio, 5);
  assert.ok(height >= 20, `the logo is ${height} px high`);
  assert.equal(await page.locator('img[src*=otter]').count(), 0);
  const [red, green] = await page.locator('h1').evaluate((text) => {
    text.classList.add('good');
    return getComputedStyle(text).color.match(/\d+/g).map(Number);
  });
  assert.ok(green > red, 'a good state keeps its colour');
  await inspect(page, 'private-entrance');

  await putImage('logo', '64x64');
  await allNodesHave('only the square logo', (known) => known.logo && !known.wide_logo);
});

test('a wide logo leaves room for the search, and the log-in has no mascot', async (t) => {
  await putImage('logo', '480x96');
  await cluster.admin('DELETE', '/api/admin/site/cover');
  await until('the first page', async () => {
    const html = await (await cluster.nodes[1].fetch('/')).text();
    return html.includes('"wide_logo"') && !html.includes('"cover"');
  });
  const page = await visit(t, cluster.nodes[1].https);
  await page.setViewportSize({ width: 340, height: 700 });
  await page.getByText('Private site').waitFor();
  const [logo, search] = [page.locator('.top .wordmark'), page.getByRole('searchbox')];
  await logo.evaluate((image) => image.decode());
  const { x, width } = await logo.boundingBox();
  assert.ok(x + width <= (await search.boundingBox()).x);
  await search.focus();
  assert.ok((await search.boundingBox()).width > 100);
  await page.locator('#main').getByRole('link', { name: 'Log in' }).click();
  await page.locator('.quay img[src="/water.svg"]').evaluate((image) => image.decode());
});
