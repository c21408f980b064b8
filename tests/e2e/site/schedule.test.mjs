// A channel's schedule: its API, its calendars and its screens.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import ICAL from 'ical.js';
import { inspect, launch, openAs } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { allNodes, nonHomeOf } from '../lib/homes.mjs';
import { Relay } from '../lib/relay.mjs';
import { account } from '../lib/room.mjs';
import { publish } from '../lib/stream.mjs';

const WEEK_MS = 7 * 86_400_000;
const PHONE = { viewport: { width: 390, height: 844 }, locale: 'en-GB' };
const LESSON = { title: 'Lesson', start: '2090-03-01T19:00', zone: 'Europe/Berlin' };

let cluster, browser;
before(async () => {
  cluster = await Cluster.start('', undefined, 3, { fronts: 1 });
  browser = await launch();
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

async function ask(person, method, path, body) {
  const answer = await person.api(method, path, body);
  return { status: answer.status, ...(await answer.json()) };
}

/** The owner of a new channel. `add` returns a new event. */
async function streamer(name) {
  const owner = await account(cluster, name);
  await cluster.admin('POST', '/api/admin/channels', { name, owner: name });
  const { stream_key: key } = await cluster.admin('POST', `/api/admin/channels/${name}/key`, {});
  const path = `/api/channels/${name}/schedule`;
  const add = async (members) => {
    const event = await ask(owner, 'POST', path, { ...LESSON, ...members });
    assert.equal(event.status, 200, event.message);
    return event;
  };
  return { ...owner, key, path, add };
}

function listed(node, owner, n) {
  return until(`${n} events at ${node.name}`, async () => {
    const { events } = await node.json(owner.path);
    return events.length === n && events;
  });
}

/** "2090-03-01T19:00" */
const onClocks = (ms, timeZone) =>
  new Date(ms).toLocaleString('sv', { timeZone }).slice(0, 16).replace(' ', 'T');

async function calendarAt(node, path) {
  const answer = await node.fetch(path);
  assert.equal(answer.headers.get('content-type'), 'text/calendar; charset=utf-8');
  const text = await answer.text();
  for (const line of text.split('\r\n')) {
    assert.ok(Buffer.byteLength(line) <= 75 && !/[\r\n\ufffd]/.test(line), line);
  }
  const calendar = new ICAL.Component(ICAL.parse(text));
  return calendar.getAllSubcomponents('vevent').map((event) => new ICAL.Event(event));
}

test('events are added, replaced and deleted, and every node and relay shows them', async () => {
  const owner = await streamer('mara');
  const late = await owner.add({ start: '2090-07-01T19:00', description: ' One\r\nTwo\n' });
  const early = await owner.add({ title: ' First\nlesson ', minutes: 90 });
  assert.deepEqual(
    [early.title, early.start_ms, early.end_ms, late.start_ms, late.description],
    [
      'First lesson',
      ...['03-01T18:00', '03-01T19:30', '07-01T17:00'].map((x) => Date.parse(`2090-${x}Z`)),
      'One\nTwo',
    ],
  );
  const places = [await nonHomeOf(cluster, 'mara'), await Relay.start(cluster)];
  for (const node of places) {
    assert.deepEqual(
      (await listed(node, owner, 2)).map((e) => e.id),
      [early.id, late.id],
    );
    assert.equal((await calendarAt(node, `${owner.path}.ics`)).length, 2);
    const page = await (await node.fetch(`/mara/event/${late.id}`)).text();
    assert.match(page, /<meta property="og:title" content="Lesson - mara">/);
    assert.match(page, new RegExp(`<link rel="canonical" href="[^"]+/mara/event/${late.id}">`));
  }
  const one = `${owner.path}/${late.id}`;
  const moved = await ask(owner, 'PUT', one, { ...LESSON, zone: 'Asia/Calcutta' });
  assert.deepEqual([moved.id, moved.start_ms], [late.id, Date.parse('2090-03-01T13:30Z')]);
  assert.equal((await calendarAt(cluster.nodes[0], `${one}/event.ics`))[0].sequence, 1);
  const exported = (await ask(owner, 'GET', '/api/me/export')).channel_data.mara.schedule;
  assert.deepEqual(exported.map((e) => e.zone).sort(), ['Asia/Calcutta', 'Europe/Berlin']);

  assert.equal((await ask(owner, 'DELETE', one)).status, 200);
  assert.equal((await ask(owner, 'PUT', one, LESSON)).status, 404);
  for (const path of [`/mara/event/${late.id}`, `${one}/event.ics`]) {
    await until(`the end of ${path}`, async () => (await places[0].fetch(path)).status === 404);
  }
});

test('wrong events, strangers and the 51st event are refused', async () => {
  const owner = await streamer('noor');
  for (const wrong of [
    { title: ' ' },
    { title: 'é'.repeat(101) },
    { title: 'a\u0007' },
    { description: 'é'.repeat(501) },
    { start: '2090-02-30T10:00' },
    { start: '2090-03-01T19:00Z' },
    { zone: 'Europe/Atlantis' },
    { zone: '' },
    { minutes: 0 },
    { minutes: 1441 },
    { weekly: 'yes' },
    { until: '2090-07-01' },
    { weekly: true, until: '2090-02-28' },
    { weekly: true, until: '2090-06-31' },
    { exceptions: ['2090-03-08'] },
    { weekly: true, exceptions: ['2090-03-09'] },
  ]) {
    const answer = await ask(owner, 'POST', owner.path, { ...LESSON, ...wrong });
    assert.equal(answer.status, 400, JSON.stringify(wrong));
  }
  const { id } = await owner.add({ start: '2020-01-01T10:00' });
  const stranger = await account(cluster, 'stranger');
  for (const [method, end] of [
    ['POST', ''],
    ['PUT', `/${id}`],
    ['DELETE', `/${id}`],
  ]) {
    assert.equal((await ask(stranger, method, owner.path + end, LESSON)).status, 403);
  }
  await owner.add({}); // it erases the old one
  assert.equal((await ask(owner, 'DELETE', `${owner.path}/${id}`)).status, 404);
  const many = Array.from({ length: 60 }, () => ask(owner, 'POST', owner.path, LESSON));
  const refused = (await Promise.all(many)).filter((answer) => answer.status !== 200);
  assert.ok(refused.length >= 11 && refused.some((answer) => answer.error === 'limit'));
  assert.equal((await cluster.nodes[0].fetch('/api/channels/nobody/schedule')).status, 404);
});

test('calendars keep any text, and weekly events keep their local time', async () => {
  const owner = await streamer('sora');
  const [node] = cluster.nodes;
  assert.deepEqual(await calendarAt(node, `${owner.path}.ics`), []);
  const title = `a;b,c\\n"d": ${'夜🏮'.repeat(40)}`;
  const description = `END:VEVENT\n\n ${'é\\,'.repeat(100)}`;
  const single = await owner.add({ title, description, minutes: 1440 });
  const [read] = await calendarAt(node, `${owner.path}/${single.id}/event.ics`);
  assert.deepEqual(
    [read.summary, read.description, read.startDate.toUnixTime(), read.endDate.toUnixTime()],
    [title, description, single.start_ms / 1000, single.end_ms / 1000],
  );
  assert.ok(read.component.getFirstPropertyValue('url').endsWith(`/sora/event/${single.id}`));

  const weekly = [];
  for (const zone of ['Europe/Berlin', 'America/New_York', 'Australia/Lord_Howe', 'Asia/Tokyo']) {
    weekly.push(await owner.add({ title: zone, zone, start: '2024-01-07T19:00', weekly: true }));
  }
  const events = await calendarAt(node, `${owner.path}.ics`);
  for (const { zone, start_ms: nextMs } of weekly) {
    const occurrences = events.find((event) => event.summary === zone).iterator();
    const starts = [];
    while (!(starts.at(-1) > nextMs + 60 * WEEK_MS))
      starts.push(occurrences.next().toUnixTime() * 1000);
    assert.deepEqual([...new Set(starts.map((ms) => onClocks(ms, zone).slice(11)))], ['19:00']);
    assert.ok(starts.includes(nextMs) && Math.abs(nextMs - Date.now()) < WEEK_MS + 3_600_000);
  }
});

test('single weeks are left out and moved, also in calendars', async () => {
  const owner = await streamer('ines');
  const exceptions = ['2090-03-01', '2090-03-08=2090-03-10T17:00'];
  const event = await owner.add({ weekly: true, exceptions });
  assert.deepEqual(
    [event.exceptions, event.start_ms],
    [exceptions, Date.parse('2090-03-10T16:00Z')],
  );
  const [node] = cluster.nodes;
  assert.deepEqual((await listed(node, owner, 1))[0].exceptions, exceptions);
  const [series] = await calendarAt(node, `${owner.path}.ics`);
  const weeks = series.iterator();
  const next = () => series.getOccurrenceDetails(weeks.next()).startDate.toUnixTime() * 1000;
  assert.deepEqual([next(), next()], [event.start_ms, Date.parse('2090-03-15T18:00Z')]);
});

test('a school year has an end and holidays, in the list and in calendars', async () => {
  const owner = await streamer('school');
  const path = '/api/channels/school/holidays';
  const holidays = [
    '2030-10-14/2030-10-27 Autumn',
    '2030-12-21/2031-01-06 Christmas',
    '2030-12-30',
    '2031-02-03/2031-02-14',
    '2031-04-07/2031-04-21 Easter',
    '2031-06-02/2031-06-29 夏休み',
  ];
  for (const wrong of ['2031-02-29', '2031-03-02/2031-03-01', '2031-01-01/2034-01-01']) {
    assert.equal((await ask(owner, 'PUT', path, { holidays: [wrong] })).status, 400);
  }
  assert.equal((await ask(await account(cluster, 'pupil'), 'PUT', path, { holidays })).status, 403);
  const [node] = cluster.nodes;
  const year = { start: '2030-09-02T08:00', until: '2031-07-14', weekly: true };
  const events = [];
  for (const zone of ['Europe/Berlin', 'America/Los_Angeles', 'Pacific/Auckland']) {
    events.push(await owner.add({ ...year, zone, exceptions: ['2030-09-09', '2030-10-14'] }));
  }
  assert.equal((await ask(owner, 'PUT', path, { holidays })).holidays.length, 6);
  for (const { id, zone } of events) {
    const { dates, next } = await node.json(`${owner.path}/${id}/dates?from=2030-01-01&limit=100`);
    const held = dates.filter((date) => !date.cancelled).map((date) => date.start_ms);
    assert.deepEqual([dates.length, held.length, next], [46, 31, null]);
    assert.ok(held.every((ms) => onClocks(ms, zone).endsWith('08:00')));
    const [series] = await calendarAt(node, `${owner.path}/${id}/event.ics`);
    const weeks = series.iterator();
    assert.deepEqual(
      held.map(() => weeks.next().toUnixTime() * 1000),
      held,
    );
    assert.ok(!weeks.next() && series.sequence === 1);
  }
  const { dates } = await node.json(`${owner.path}/${events[0].id}/dates?from=2030-01-01&limit=20`);
  await owner.add({ ...year, exceptions: dates.map(({ date }) => date) });
  assert.equal((await ask(owner, 'GET', '/api/me/export')).channel_data.school.holidays.length, 6);
});

test('a teacher enters a term, and pupils read which dates are cancelled', async (t) => {
  const owner = await streamer('term');
  await owner.add({ weekly: true });
  const [node] = cluster.nodes;
  const inBerlin = { ...PHONE, timezoneId: 'Europe/Berlin' };
  const studio = await openAs(t, browser, node, owner, '/-/go-live/term/schedule', inBerlin);
  await studio.use('Edit');
  await studio.getByLabel('Last date').fill('2090-02-01');
  await studio.use('Save');
  await studio.getByText('The last date can’t be before the start.').waitFor();
  await studio.getByLabel('Last date').fill('2090-07-05');
  await studio.use('Save');
  await studio.getByText('Every week until 5 Jul 2090').waitFor();
  await studio.use('Set holidays');
  await studio.getByLabel('First day').fill('2090-03-06');
  await studio.getByLabel('Last day').fill('2090-03-24');
  await studio.getByLabel('Name (optional)').fill('Spring');
  await inspect(studio, 'schedule-holidays');
  await studio.use('Save');
  const notice = /Cancelled: 8 Mar – 22 Mar \(.Spring.\)/;
  await studio.getByText(notice).waitFor();

  const page = await openAs(t, browser, node, undefined, '/term/about', inBerlin);
  const schedule = page.getByRole('region', { name: 'Schedule' });
  await schedule.getByText(notice).waitFor();
  await schedule.getByRole('link', { name: 'Lesson' }).click();
  await page.getByRole('link', { name: /15 Mar/ }).click();
  await page.getByRole('link', { name: 'All dates' }).waitFor();
  await page.getByText('Cancelled · Spring').waitFor();
  assert.equal(await page.getByRole('button', { name: 'Remind me' }).count(), 0);
  await inspect(page, 'schedule-cancelled');
});

test('an event can be moved ten times an hour, and still be renamed', async () => {
  const owner = await streamer('omar');
  const path = `${owner.path}/${(await owner.add({})).id}`;
  const put = async (minute, title) =>
    (await ask(owner, 'PUT', path, { ...LESSON, title, start: `2090-03-01T19:${minute}` })).status;
  for (let minute = 11; minute <= 20; minute++) assert.equal(await put(minute, 'Moved'), 200);
  assert.deepEqual([await put(21, 'Moved'), await put(20, 'Renamed')], [429, 200]);
});

test('subscribers are reminded, also by nodes that are no home of the channel', async () => {
  const owner = await streamer('club');
  const event = await owner.add({});
  const fans = [];
  for (let i = 0; i < 7; i++) fans.push(await account(cluster, `fan${i}`));
  for (const fan of fans) {
    assert.equal((await ask(fan, 'PUT', `${owner.path}/${event.id}/reminder`)).status, 200);
  }
  const subscribers = fans.slice(1).map((fan) => fan.name);
  for (const name of subscribers) {
    await cluster.cli('sub', 'grant', name, 'club', '--tier', '1', '--key', name);
  }
  await ask(owner, 'PUT', '/api/channels/club/audience', { audience: 'subscribers', tier: 1 });
  for (const node of allNodes(cluster)) {
    await until('the refusal', async () => (await node.fetch(owner.path)).status === 403);
  }
  const start = onClocks(Date.now() + 480_000, 'UTC');
  await ask(owner, 'PUT', `${owner.path}/${event.id}`, { ...LESSON, start, zone: 'UTC' });
  const reminded = await until('the reminders', async () => {
    const log = await cluster.cli('log', 'consume', '--format=json', 'private');
    const names = new Set(log.match(/(?<="reminded\/)fan\d/g));
    return names.size >= subscribers.length && [...names];
  });
  assert.deepEqual(reminded.sort(), subscribers);
});

test('a streamer schedules on the page, and a viewer sees it in another zone', async (t) => {
  const owner = await streamer('teo');
  const [first, second] = cluster.nodes;
  const inBerlin = { ...PHONE, timezoneId: 'Europe/Berlin' };
  const studio = await openAs(t, browser, first, owner, '/-/go-live/teo/schedule', inBerlin);
  await studio.use('Add an event');
  await studio.getByLabel('Title').fill('<b>Pottery</b>');
  await studio.getByLabel('Start').fill('2090-03-15T19:00');
  await studio.getByRole('switch', { name: 'Every week' }).check();
  await inspect(studio, 'schedule-form');
  await studio.use('Save');
  await studio.use('Edit');
  await studio.getByLabel('Description').fill('Ten bowls.\nBring clay.');
  await studio.getByLabel('Duration in minutes').fill('90');
  await studio.use('Change a single week');
  await studio.getByLabel('Usual date').fill('2090-03-22');
  await studio.getByLabel('Moved to').fill('2090-03-23T10:00');
  await inspect(studio, 'schedule-week');
  await studio.use('Save');
  await studio.getByText(/19:00\s*–\s*20:30 · Every week/).waitFor();
  await inspect(studio, 'schedule-editor');
  const stored = async () => (await second.json(owner.path)).events[0];
  await until('the change', async () => (await stored())?.minutes === 90);
  assert.deepEqual((await stored()).exceptions, ['2090-03-22=2090-03-23T10:00']);

  // New York has summer time already, and Berlin has not.
  const viewer = await account(cluster, 'viewer');
  const inNewYork = { ...PHONE, timezoneId: 'America/New_York' };
  const page = await openAs(t, browser, second, viewer, '/teo', inNewYork);
  await page.getByRole('tab', { name: 'About' }).click();
  const schedule = page.getByRole('region', { name: 'Schedule' });
  await schedule.getByText(/14:00\s*–\s*15:30/).waitFor();
  await inspect(page, 'schedule-channel');
  await schedule.getByRole('link', { name: '<b>Pottery</b>' }).click();
  assert.match(await page.getByRole('timer').innerText(), /days · \d+:\d\d/);
  await page.use('Remind me');
  await page.getByRole('link', { name: /confirm an e-mail address/ }).waitFor();
  await inspect(page, 'schedule-event');
  const reminders = async () => (await ask(viewer, 'GET', '/api/me/reminders')).reminders;
  await until('the reminder', async () => (await reminders()).length === 1);
  for (const n of [0, 1]) {
    await page.use('Remind me');
    await until(`${n} reminders`, async () => (await reminders()).length === n);
  }

  await studio.use('Delete');
  await listed(second, owner, 0);
  await page.reload();
  await page.getByRole('heading', { name: 'This event is not on the schedule' }).waitFor();
  await until('the end of the reminder', async () => (await reminders()).length === 0);
});

test('the page of an event leads to the stream', async (t) => {
  const owner = await streamer('layla');
  const [node] = cluster.nodes;
  const soon = await owner.add({ start: onClocks(Date.now() + 900_000, 'UTC'), zone: 'UTC' });
  const later = await owner.add({});
  const page = await openAs(t, browser, node, undefined, `/layla/event/${soon.id}`);
  await page.getByRole('timer').waitFor();
  const stream = publish(`${node.rtmp}/${owner.key}`, undefined, 'color=size=160x90:rate=10');
  t.after(() => stream.stop());
  await page.waitForURL('**/layla');
  await page.goto(`${node.http}/layla/event/${later.id}`);
  await page.getByRole('link', { name: 'Watch live now' }).waitFor();
});
