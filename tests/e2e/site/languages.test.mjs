// The page, its errors and the mails in the reader's language.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { inspect, launch, openAs } from '../lib/browser.mjs';
import { Cluster, freePorts, until } from '../lib/cluster.mjs';
import { Mailbox, Person, signUpReady } from '../lib/people.mjs';
import { join } from '../lib/site.mjs';
import { publish } from '../lib/stream.mjs';

const PHONE = { width: 390, height: 844 };
const NOBODY_LIVE = {
  'en-GB': 'Nobody is live right now',
  'de-AT': 'Gerade ist niemand live',
  'es-MX': 'Nadie está en directo ahora',
  'fr-CA': 'Personne n’est en direct',
  'pt-BR': 'Ninguém está ao vivo agora',
  'ar-EG': 'لا أحد يبث الآن',
  'ja-JP': '現在、配信はありません',
};

let cluster, node, browser, mailbox;
before(async () => {
  const [port] = await freePorts(1);
  mailbox = await Mailbox.open(port);
  const config = `accounts.signup = open
mail.server = smtp://127.0.0.1:${port}
mail.from = weir@example.org`;
  cluster = await Cluster.start(config, undefined, 1, { https: true });
  await signUpReady(cluster);
  [node] = cluster.nodes;
  browser = await launch();
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
  await mailbox?.close();
});

function visit(t, path, locale) {
  return openAs(t, browser, node, undefined, path, { locale, viewport: PHONE });
}

/** The page's language, those whose texts it has loaded, and whether it fits the window. */
function stateOf(page) {
  return page.evaluate(() => ({
    language: document.documentElement.lang,
    loaded: [
      ...new Set(
        performance
          .getEntriesByType('resource')
          .flatMap(({ name }) => /\/texts-([a-z]+)-/.exec(name)?.[1] ?? []),
      ),
    ],
    fits: document.documentElement.scrollWidth <= innerWidth,
  }));
}

for (const [locale, text] of Object.entries(NOBODY_LIVE)) {
  test(`a browser in ${locale} loads only its language`, async (t) => {
    const [language] = locale.split('-');
    const page = await visit(t, '/', locale);
    await page.getByText(text).waitFor();
    assert.deepEqual(await stateOf(page), { language, loaded: [language], fits: true });
  });
}

test('an unknown language gets English, and the menu overrides the browser', async (t) => {
  const page = await visit(t, '/', 'is-IS');
  await page.use('Settings');
  const choices = page.getByRole('group', { name: 'Language' }).getByRole('button');
  await choices.first().waitFor();
  assert.equal(await choices.count(), Object.keys(NOBODY_LIVE).length);
  await inspect(page, 'languages');
  await choices.getByText('Deutsch').click();
  await page.getByText(NOBODY_LIVE['de-AT']).waitFor();
  assert.deepEqual(await stateOf(page), { language: 'de', loaded: ['de'], fits: true });
});

/** The mail to the address that has these words, with its subject decoded (RFC 2047). */
async function mailWith(address, words) {
  const find = () => mailbox.mails.find((m) => m.to.includes(address) && m.text.includes(words));
  const { text } = await until(`a mail with "${words}"`, find);
  const [field] = /^Subject:.*(\r\n .*)*/m.exec(text);
  for (const line of field.split('\r\n')) assert.match(line, /^[ -~]{1,76}$/);
  const decode = (_, word) => Buffer.from(word, 'base64').toString();
  const subject = field.replace(/\s+=\?UTF-8\?B\?(.*?)\?=/g, decode).replace(/^Subject: ?/, '');
  return { subject, text };
}

function storedLanguage(person, language) {
  return until(`the language "${language}"`, async () => {
    return (await person.must('GET', '/api/me')).language === language;
  });
}

test('the errors and the mail of a sign-up have the language of the menu', async (t) => {
  const page = await visit(t, '/', 'en-GB');
  await page.use('Settings');
  await page.use('日本語');
  await page.getByText(NOBODY_LIVE['ja-JP']).waitFor();
  await page.goto(`${node.http}/-/signup`);
  await page.locator('[name=name]').fill('ready');
  await page.locator('[name=password]').fill('correct horse');
  await page.locator('[name=email]').fill('sora@example.org');
  await page.keyboard.press('Enter');
  await page.getByRole('alert').getByText('ユーザー名「ready」は使用されています。').waitFor();
  await page.locator('[name=name]').fill('sora');
  await page.keyboard.press('Enter');
  const { subject } = await mailWith('sora@example.org', 'soraさん');
  assert.equal(subject, 'メールアドレスを確認してください');

  const sora = new Person(cluster);
  await sora.must('POST', '/api/login', { name: 'sora', password: 'correct horse' });
  await storedLanguage(sora, 'ja');
  await page.use('あなたのメニュー');
  await page.use('English');
  await storedLanguage(sora, 'en');
});

test('an invalid field is explained with its label and limit', async (t) => {
  const ida = await join(cluster, 'ida');
  await ida.must('POST', '/api/channels', {});
  [, ida.token] = ida.cookie.split('=');
  const expected = { de: /: Verwende höchstens 140 Zeichen/, ja: /: 140文字以内/ };
  for (const [locale, text] of Object.entries(expected)) {
    const page = await openAs(t, browser, node, ida, '/-/go-live', { locale });
    const title = page.locator('[name=title]').first();
    await title.evaluate((input) => input.removeAttribute('maxlength'));
    await title.fill('a'.repeat(141));
    await title.press('Enter');
    const shown = await page.getByRole('alert').getByText(text).textContent();
    assert.ok(shown.startsWith(await title.evaluate((input) => input.labels[0].textContent)));
    await inspect(page, `invalid-${locale}`);
  }
});

test('mails have the stored language, or English if the site lacks it', async (t) => {
  const address = 'lea@example.org';
  const [lea, mara] = [await join(cluster, 'lea', address), await join(cluster, 'mara')];
  assert.equal((await mailWith(address, 'Hello lea')).subject, 'Confirm your e-mail address');
  await lea.must('POST', '/api/verify', { code: await mailbox.code(address, 'verify') });
  for (const language of ['d', 'DE', 'pt-BR', 'deutsch', 7]) {
    assert.equal((await lea.ask('PUT', '/api/me/language', { language })).error, 'malformed');
  }
  assert.equal((await new Person(cluster).ask('PUT', '/api/me/language', {})).status, 401);
  await lea.must('PUT', '/api/me/language', { language: 'de' });
  assert.equal((await lea.must('GET', '/api/me/export')).language, 'de');

  const french = { 'accept-language': 'fr' };
  await new Person(cluster).ask('POST', '/api/reset', { name: 'lea' }, french);
  assert.equal((await mailWith(address, 'eine Stunde')).subject, 'Wähle ein neues Passwort');

  await mara.must('POST', '/api/channels', { title: 'About {site}' });
  await lea.must('PUT', '/api/channels/mara/follow');
  await lea.must('PUT', '/api/me/notifications', { live_email: true });
  const { stream_key: key } = await mara.must('POST', '/api/channels/mara/key');
  const encoder = publish(`${node.rtmps}/${key}`);
  t.after(() => encoder.stop());
  const live = await mailWith(address, 'weil du mara folgst');
  assert.equal(live.subject, 'mara ist live');
  assert.match(live.text, /^About \{site\}\r\nhttps?:\S+\/mara\r$/m);

  await lea.must('PUT', '/api/me/language', { language: 'is' });
  await lea.must('POST', '/api/me/email', { email: '', password: 'correct horse' });
  await mailWith(address, 'of your account was removed');
});
