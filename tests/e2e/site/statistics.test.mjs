// Statistics of broadcasts and months, asked at a node that is no home of the channel.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { inspect, launch, openAs } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { liveReady } from '../lib/hls.mjs';
import { homesOf, kill } from '../lib/homes.mjs';
import { Member, OPEN_SITE } from '../lib/members.mjs';
import { Relay } from '../lib/relay.mjs';
import { publish } from '../lib/stream.mjs';
import { setTiming } from '../lib/time/timing.mjs';

setTiming({ PLAYBACK_BATCH: 2000 });

const TITLE = '=1+1;@SUM(A1) <b>bold</b>';
const BASE = '/api/channels/mara';
let cluster, browser, stream, key, relay, mara, vera, otto;

before(async () => {
  const configOf = (name) => (name === 'n1' ? 'node.home = no' : '');
  const config = `${OPEN_SITE}\nhomes.lost_ms = 1h\nlimits.request_ms_per_address = 0`;
  cluster = await Cluster.start(config, undefined, 1, { fronts: 3, configOf });
  mara = await Member.streamer(cluster, 'mara');
  [vera, otto] = [await Member.join(cluster, 'vera'), await Member.join(cluster, 'otto')];
  ({ stream_key: key } = await cluster.admin('POST', '/api/admin/channels/mara/key', {}));
  relay = await Relay.start(cluster);
  browser = await launch();
});
after(async () => {
  await stream?.stop();
  await browser?.close();
  await cluster?.stop();
});

const list = async (kind) => (await mara.must('GET', `${BASE}/statistics/${kind}`))[kind];
const sum = (rows, figure) => rows.reduce((all, row) => all + figure(row), 0);
const euros = (period) => period.income.eur?.minor ?? 0;
const entries = async () => (await mara.must('GET', `${BASE}/earnings/entries`)).entries;

async function goLive() {
  stream = publish(`${cluster.nodes[0].rtmp}/${key}`, undefined, 'testsrc2=size=160x90:rate=15');
  await until('video', async () => {
    const [newest] = await list('broadcasts');
    return newest?.ended_ms === null && newest.live_ms > 0;
  });
}

async function end() {
  await stream.stop();
  await until('the end', async () => (await list('broadcasts'))[0].ended_ms !== null);
}

async function tip(member, minor) {
  const order = await member.order('mara', 'tip', { minor });
  assert.equal((await order.pay()).status, 303);
  return (await entries()).at(-1);
}

test('a broadcast has its watch time, viewers, follows and income', async () => {
  assert.deepEqual(await list('broadcasts'), []);
  await otto.must('PUT', `${BASE}/follow`);
  const earlier = await tip(otto, 300);
  await goLive();
  for (const method of ['PUT', 'DELETE', 'PUT']) await vera.must(method, `${BASE}/follow`);
  const [kept, refunded] = [await tip(vera, 500), await tip(otto, 2000)];
  const [home] = await homesOf(cluster, 'mara');
  await until('two viewers', async () => {
    for (const guest of ['one', 'two']) {
      await home.fetch('/hls/mara/source.m3u8', { headers: { 'user-agent': guest } });
    }
    const { streams } = await home.json('/api/streams?channel=mara');
    return streams[0].viewers >= 2;
  });
  let turn = 0;
  await until(
    'watch time',
    async () => {
      // A new title writes the count at once.
      await cluster.admin('POST', '/api/admin/channels/mara', { title: `Take ${turn++}` });
      return (await list('broadcasts'))[0].watch_ms > 0;
    },
    60_000,
    1000,
  );
  await cluster.admin('POST', '/api/admin/channels/mara', { title: TITLE });
  await until('the title', async () => (await list('broadcasts'))[0].title === TITLE);
  await end();

  const [first] = await list('broadcasts');
  assert.ok(first.peak_viewers >= 2 && first.watch_ms <= first.peak_viewers * first.live_ms);
  assert.ok(Math.abs(first.average_viewers - first.watch_ms / first.live_ms) < 0.006);
  assert.equal(first.follows, 1);
  assert.deepEqual(first.income, { eur: { minor: kept.minor + refunded.minor, digits: 2 } });

  await cluster.admin('POST', '/api/admin/subs/refund', {
    channel: 'mara',
    of: refunded.key,
    key: 'back',
  });
  await until('the refund', async () => euros((await list('broadcasts'))[0]) === kept.minor);
  const { owed } = await mara.must('GET', `${BASE}/earnings`);
  assert.equal(owed.eur.minor, earlier.minor + kept.minor);
  await cluster.admin('POST', '/api/admin/channels/mara/payouts', {
    currency: 'eur',
    minor: 100,
    reference: 'bank',
  });
  const months = await list('months');
  assert.equal(sum(months, euros), owed.eur.minor);
  assert.equal(
    sum(months, (month) => month.follows),
    2,
  );
  assert.equal(
    sum(months, (month) => month.watch_ms),
    first.watch_ms,
  );
});

test("nodes and relays give the nodes' time, which no cache may keep", async () => {
  for (const server of [cluster.nodes[0], relay]) {
    const answer = await server.fetch('/api/time');
    assert.equal(answer.headers.get('cache-control'), 'private, no-store');
    assert.ok(Math.abs((await answer.json()).now_ms - Date.now()) < 3_600_000);
  }
});

test("players' reports at all nodes and relays add up, without false claims", async () => {
  await goLive();
  const [home, second] = await homesOf(cluster, 'mara');
  for (const node of cluster.nodes) await until('the stream', () => liveReady(node, 'mara'));
  const post = async (server, report) => {
    const body = JSON.stringify({ channel: 'mara', mode: 'instant', ...report });
    assert.equal((await server.fetch('/api/playback', { method: 'POST', body })).status, 200);
  };
  const qualities = { source: 3000, audio: 900, invented: 50 };
  await post(home, { viewing_ms: 7, mode: 'recording' });
  for (const server of [cluster.nodes[0], home, second, relay]) {
    await post(server, { viewing_ms: 4000, stalled_ms: 50, start_ms: 350, qualities, weight: 900 });
  }
  await post(home, { viewing_ms: 120_000, stalled_ms: 120_000 });
  await end();
  const newest = async () => (await list('broadcasts'))[0].playback;
  await until('the sums', async () => (await newest()).starts === 4, 120_000, 1000);
  assert.deepEqual(await newest(), {
    viewing_ms: 16_000,
    stalled_ms: 200,
    starts: 4,
    median_start_ms: 350,
    p90_start_ms: 390,
    qualities: [
      { lines: 90, played_ms: 12_000 },
      { lines: 0, played_ms: 3600 },
    ],
  });
  assert.equal(
    sum(await list('months'), (month) => month.playback.stalled_ms),
    200,
  );
});

test('only the owner and operators get the lists, in pages', async () => {
  const path = `${BASE}/statistics/broadcasts`;
  const first = await mara.must('GET', `${path}?limit=1`);
  const second = await cluster.admin('GET', `${path}?limit=1&after=${first.next}`);
  const ids = (rows) => rows.map((row) => row.broadcast);
  assert.deepEqual(ids([...first.broadcasts, ...second.broadcasts]), ids(await list('broadcasts')));
  assert.deepEqual([first.broadcasts[0].income, second.next], [{}, null]);
  for (const kind of ['broadcasts', 'months']) {
    const url = `${BASE}/statistics/${kind}`;
    assert.equal((await vera.ask('GET', url)).status, 403);
    assert.equal((await cluster.nodes[0].fetch(url)).status, 401);
    for (const query of ['limit=0', 'after=x', 'after=-1', `after=${'9'.repeat(30)}`]) {
      assert.equal((await mara.ask('GET', `${url}?${query}`)).status, 400, query);
    }
    assert.deepEqual((await mara.must('GET', `${url}?after=0`))[kind], []);
  }
  const answer = await relay.fetch(path, { headers: { authorization: `Bearer ${mara.token}` } });
  assert.equal((await answer.json()).broadcasts.length, 2);
  assert.equal((await relay.fetch(path)).status, 401);
});

test('the page has charts, a table and a file without formulas', async (t) => {
  const phone = { viewport: { width: 390, height: 844 } };
  const page = await openAs(
    t,
    browser,
    cluster.nodes[0],
    mara,
    '/-/go-live/mara/statistics',
    phone,
  );
  await page.getByRole('link', { name: TITLE }).last().waitFor();
  await page.getByRole('img', { name: 'Income (EUR)' }).locator('svg').waitFor();
  assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), 390);
  const playback = page.getByRole('group', { name: 'Playback for your viewers' });
  assert.match(await playback.innerText(), /0\.4 s\s+1\.25%\s+90p\s+77%\s+Audio only\s+23%/);
  const totals = page.getByRole('region', { name: 'All time' });
  await totals.getByText('Income (EUR)').waitFor();
  assert.match(await totals.innerText(), /Live watch time\s+[1-9]\d* (s|min)\b/);
  await inspect(page, 'statistics');
  const download = async () => {
    const [file] = await Promise.all([page.waitForEvent('download'), page.use('Download CSV')]);
    return readFileSync(await file.path(), 'utf8')
      .trim()
      .split('\r\n');
  };
  const [head, ...rows] = await download();
  assert.match(head, /"title",.*"watch_hours",.*"income_eur"$/);
  assert.equal(rows.length, 2);
  assert.ok(rows[1].includes(`,"'=1+1;'@SUM(A1) <b>bold</b>",`), rows[1]);
  await page.use('Per month');
  await page.getByRole('columnheader', { name: 'Month' }).last().waitFor();
  assert.match((await download())[1], /^"\d{4}-\d\d",/);
});

test('a deleted recording and a dead node change no sum', async () => {
  const figures = async () =>
    (await list('months'))
      .filter((month) => month.live_ms > 0)
      .map((month) => [
        month.broadcasts,
        month.watch_ms,
        month.follows,
        month.income,
        month.playback,
      ]);
  const earlier = await figures();
  const [, first] = await list('broadcasts');
  await mara.must('DELETE', `${BASE}/broadcasts/${first.broadcast}`);
  await kill(cluster, (await homesOf(cluster, 'mara'))[0]);
  const gone = await until('the deletion', async () =>
    (await list('broadcasts')).find((b) => b.deleted),
  );
  assert.deepEqual([gone.title, gone.watch_ms, gone.income], ['', first.watch_ms, first.income]);
  assert.deepEqual(await figures(), earlier);
});

test('the figures are exported, and erased with the channel', async () => {
  const { channel_data: data } = await mara.must('GET', '/api/me/export');
  assert.equal(data.mara.statistics.length, 2);
  await cluster.admin('DELETE', '/api/admin/channels/mara', { now: true });
  const { broadcasts } = await cluster.admin('GET', `${BASE}/statistics/broadcasts`);
  assert.deepEqual(broadcasts, []);
});
