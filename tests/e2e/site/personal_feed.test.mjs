// A viewer's own calendar feed of a protected channel, in a divided cluster with a relay.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { inspect, launch, openAs } from '../lib/browser.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { homesOf, nonHomeOf } from '../lib/homes.mjs';
import { Member, OPEN_SITE, PASSWORD } from '../lib/members.mjs';
import { signUpReady } from '../lib/people.mjs';
import { Relay } from '../lib/relay.mjs';
import { account } from '../lib/room.mjs';

const API = '/api/channels/teacher';
const LESSON = { title: 'Fractions', start: '2090-03-01T19:00', zone: 'Europe/Berlin' };
let cluster, servers, teacher;

before(async () => {
  const config = `${OPEN_SITE}\nlimits.request_ms_per_address = 0`;
  const configOf = (name) => (name === 'n1' ? 'node.home = no' : undefined);
  cluster = await Cluster.start(config, undefined, 1, { fronts: 4, configOf });
  await signUpReady(cluster);
  teacher = await Member.streamer(cluster, 'teacher');
  await until('an event', () => teacher.must('POST', `${API}/schedule`, LESSON));
  const [home] = await homesOf(cluster, 'teacher');
  servers = [home, await nonHomeOf(cluster, 'teacher'), await Relay.start(cluster)];
});
after(() => cluster?.stop());

const choose = (choice) =>
  until('the choice', () => teacher.must('PUT', `${API}/audience`, choice));
const pathOf = (url) => url.slice(url.indexOf('/api/'));

function feedOf(member, query = '') {
  const url = async () => (await member.ask('GET', `${API}/calendar${query}`)).url;
  return until(`the feed of ${member.name}`, url).then(pathOf);
}

async function answersWith(status, path) {
  for (const server of servers) {
    await until(`${status} for ${path} at ${server.name}`, async () => {
      const answer = await server.fetch(path);
      const hasLesson = (await answer.text()).includes('SUMMARY:Fractions');
      return answer.status === status && hasLesson === (status === 200);
    });
  }
}

test('a personal feed follows its user’s right, and opens nothing else', async () => {
  const [pupil, other] = [await Member.join(cluster, 'pupil'), await Member.join(cluster, 'other')];
  assert.equal((await until('an answer', () => pupil.must('GET', `${API}/calendar`))).url, null);
  await choose({ audience: 'invited', guests: ['pupil', 'other'] });
  const feed = await feedOf(pupil);
  await answersWith(200, feed);
  for (const server of servers) {
    assert.match((await server.fetch(feed)).headers.get('cache-control'), /private|no-store/);
  }
  const [path, code] = feed.split('?code=');
  await answersWith(403, path);
  await answersWith(403, feed.replace('=pupil.', '=other.'));
  await answersWith(403, feed.replace('.0.', '.1.'));
  await answersWith(403, feed.replace('/teacher/', '/elsewhere/'));
  await answersWith(403, `${API}/schedule?code=${code}&ticket=${code}`);

  await choose({ audience: 'invited', guests: ['other'] });
  await answersWith(403, feed);
  const refusal = async (query) => (await pupil.ask('GET', `${API}/calendar${query}`)).error;
  await until('no new address', async () => (await refusal('')) === 'protected');
  const { ticket } = await teacher.must('POST', `${API}/addresses`, {});
  const isForbidden = async () => (await refusal(`?ticket=${ticket}`)) === 'forbidden';
  await until('none for a signed address', isForbidden);
  await choose({ audience: 'users' });
  await answersWith(200, feed);
  const program = await account(cluster, 'program');
  const status = async () => (await program.api('GET', `${API}/calendar`)).status;
  await until('the refusal of a token', async () => (await status()) === 403);

  await pupil.must('POST', '/api/me/password', { old: PASSWORD, password: `${PASSWORD} more` });
  await answersWith(403, feed);
  const second = await feedOf(pupil);
  await answersWith(200, second);
  await cluster.admin('PUT', '/api/admin/users/pupil/suspension', { reason: 'spam' });
  await answersWith(403, second);

  const third = await feedOf(other);
  await answersWith(200, third);
  await other.must('DELETE', '/api/me', { password: PASSWORD });
  await answersWith(403, third);
});

test('a feed that rests on the channel’s password ends with it', async () => {
  const guest = await Member.join(cluster, 'guest');
  await choose({ audience: 'password', password: 'open sesame' });
  const enter = () => guest.must('POST', `${API}/ticket`, { password: 'open sesame' });
  const { ticket } = await until('a ticket', enter);
  // A node that lags gives an address for the earlier audience.
  const feed = await until('an address with the password', async () => {
    const path = await feedOf(guest, `?ticket=${ticket}`);
    return !path.includes('=guest.0.') && path;
  });
  await answersWith(200, feed);
  await choose({ audience: 'password', password: 'another one' });
  await answersWith(403, feed);
});

test('on a private site, the page gives a pupil an address for the lessons', async (t) => {
  const pupil = await Member.join(cluster, 'newcomer');
  await choose({ audience: 'public' });
  await answersWith(200, `${API}/schedule.ics`);
  await cluster.admin('PUT', '/api/admin/audience', { private: true });
  await answersWith(403, `${API}/schedule.ics`);
  await feedOf(pupil);
  const browser = await launch();
  t.after(() => browser.close());
  const phone = { viewport: { width: 390, height: 844 } };
  const page = await openAs(t, browser, cluster.nodes[0], pupil, '/teacher', phone);
  await page.getByRole('tab', { name: 'About' }).click();
  const field = page.getByLabel('URL for calendar apps', { exact: true });
  await answersWith(200, pathOf(await field.inputValue()));
  await inspect(page, 'schedule-personal');
});
