// The bot and the overlay of clients/examples.
import assert from 'node:assert/strict';
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { isDeepStrictEqual } from 'node:util';
import { launch } from '../lib/browser.mjs';
import { Child } from '../lib/child.mjs';
import { Cluster, top, until } from '../lib/cluster.mjs';
import { Member, OPEN_SITE } from '../lib/members.mjs';
import { compile, install } from './installed.mjs';

const EXAMPLES = join(top, 'clients/examples');
const MARKUP = '<img src=x onerror=alert(1)><b>hi</b>';

let cluster, node, ann, otto;
before(async () => {
  cluster = await Cluster.start(OPEN_SITE, undefined, 1);
  [node] = cluster.nodes;
  ann = await Member.join(cluster, 'ann');
  otto = await Member.join(cluster, 'otto');
});
after(() => cluster?.stop());

test('the bot greets, thanks, moderates, and continues after a restart', async (t) => {
  const folder = await install(t, { lent: ['ws', '@types/ws', '@types/node'] });
  for (const name of ['main.ts', 'tsconfig.json'])
    copyFileSync(join(EXAMPLES, 'bot', name), join(folder, name));
  assert.equal(await compile(folder), '');
  const { token } = await cluster.user('robin');
  const start = async () => {
    const words = ['-C', folder, `WEIR_TOKEN=${token}`, process.execPath, 'dist/main.js'];
    const bot = new Child('env', [...words, node.inner, 'mara']);
    await until('the bot', () => bot.out.includes('joined mara'));
    return bot;
  };
  const room = await (await Member.streamer(cluster, 'mara')).chat(t, 'mara');
  await room.must('role', { user: 'robin', role: 'moderator' });
  const anns = await ann.chat(t, 'mara');

  const first = await start();
  await anns.must('send', { text: 'Hello' });
  await room.sees('message', { text: 'Welcome, ann!' });
  const link = await (await otto.chat(t, 'mara')).must('send', { text: 'https://example.org' });
  await room.sees('ban', { user: 'otto', by: 'robin', seconds: 60 });
  await room.sees('deleted', { target: link.offset });
  first.kill('SIGTERM');
  assert.deepEqual(await first.ended, { code: 0, signal: null }, first.err);

  await anns.must('send', { text: '!live' });
  const second = await start();
  await room.wait(({ text }) => text?.includes('channels are live'));
  await ann.must('PUT', '/api/channels/mara/follow');
  await room.wait(({ text }) => text?.startsWith('Thank you'));
  const said = room.events().filter(({ user }) => user === 'robin');
  assert.deepEqual(
    said.map(({ text }) => text),
    ['Welcome, ann!', '0 channels are live, with 0 viewers.', 'Thank you for following, ann!'],
  );
  assert.equal(first.err + second.err, '');
});

test('the overlay shows chat, follows and tips as text, from a local file', async (t) => {
  const room = await (await Member.streamer(cluster, 'demo')).chat(t, 'demo');
  await room.must('send', { text: 'Earlier' });
  const file = join(cluster.dir, 'overlay.html');
  const html = readFileSync(join(EXAMPLES, 'overlay/overlay.html'), 'utf8');
  writeFileSync(file, html.replace('https://live.example.org', node.http));
  const browser = await launch();
  t.after(() => browser.close());
  const page = await browser.newPage();
  const errors = [];
  page.on('pageerror', (error) => errors.push(error.message));
  await page.goto(pathToFileURL(file).href);
  const shows = (...lines) =>
    until('the lines', async () => {
      const shown = await page.locator('li').allTextContents();
      if (!isDeepStrictEqual(shown, lines)) throw new Error(`it shows ${shown.join(' | ')}`);
      return true;
    });
  await shows('demo: Earlier');

  const { offset } = await (await otto.chat(t, 'demo')).must('send', { text: MARKUP });
  await ann.must('PUT', '/api/channels/demo/follow');
  const begun = ['demo: Earlier', `otto: ${MARKUP}`, 'ann follows'];
  await shows(...begun);
  await (await ann.order('demo', 'tip', { minor: 1250, text: MARKUP })).pay();
  await (await otto.order('demo', 'tip', { minor: 300, anonymous: true })).pay();
  const tips = [`ann tipped €12.50 ${MARKUP}`, 'Someone tipped €3.00 '];
  await shows(...begun, ...tips);
  assert.equal(await page.locator('img, b').count(), 0);

  await room.must('delete', { offset });
  await shows('demo: Earlier', 'ann follows', ...tips);
  await page.reload();
  await shows('demo: Earlier', 'ann follows', ...tips);
  await room.must('clear');
  await shows();
  assert.deepEqual(errors, []);
});
