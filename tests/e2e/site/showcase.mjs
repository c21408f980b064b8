// A branded site on one node whose screens all have something to show.
import { Chat } from '../lib/chat.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { liveReady } from '../lib/hls.mjs';
import { recording } from '../lib/media.mjs';
import { Member, OPEN_SITE, PASSWORD } from '../lib/members.mjs';
import { signUpReady } from '../lib/people.mjs';
import { stream } from '../lib/recording.mjs';
import { Relay } from '../lib/relay.mjs';
import { picture } from '../lib/room.mjs';
import { Receiver } from './receiver.mjs';

const MARA = '/api/channels/mara';
const DAY_MS = 86_400_000;
const TERMS = `## Wer zuschauen darf

Der Unterricht ist **nur für die Schulgemeinschaft**. Schreib an <https://schule.example/kontakt>.

- Keine Mitschnitte
- Keine Weitergabe von Zugangsdaten

| Daten | Aufbewahrung |
|---|---|
| Chatnachrichten | 30 Tage |
`;
const EVENTS = [
  {
    title: 'Bruchrechnung für Fortgeschrittene: Kürzen, Erweitern und gemischte Zahlen',
    description: 'Bringt Papier und Schere mit.\nFragen gern vorab im Chat.',
    weekly: true,
  },
  { title: 'درس الخط العربي (للمبتدئين)!', description: 'أحضروا القلم والحبر.' },
];
const LINES = ['Guten Abend aus der Küche!', 'الموسيقى هنا رائعة، ما اسمها؟', 'CHEAP followers'];

async function brand(ada) {
  await ada.must('PUT', '/api/admin/site/settings', {
    name: 'Gesamtschule am Hafenbecken',
    color: '#7a3cc4',
    welcome: 'Willkommen! Hier laufen Unterricht, Konzerte und Elternabende live.',
    categories: 'Mathematik\nMusik\nالخط العربي',
    own_price_min_percent: '50',
    own_price_max_percent: '300',
  });
  await ada.must('PUT', '/api/admin/site/logo', picture(1));
  for (const page of ['terms', 'rules', 'contact']) {
    await ada.must('PUT', `/api/admin/site/pages/${page}`, Buffer.from(TERMS));
  }
}

async function dress(mara) {
  await mara.must('POST', MARA, { title: EVENTS[0].title, category: 'Mathematik' });
  await mara.must('PUT', '/api/me/shown-name', { shown_name: 'Mara Müller-Lüdenscheidt' });
  await mara.must('PUT', `${MARA}/artwork/banner`, picture(1, '800x160'));
  await mara.must('PUT', `${MARA}/artwork/offline`, picture(1, '640x360'));
  const details = 'Mara Müller-Lüdenscheidt\nDE02 1203 0000 0000 2020 51';
  await mara.must('PUT', '/api/me/payout', { details, password: PASSWORD });
  for (const [i, event] of EVENTS.entries()) {
    const start = new Date(Date.now() + (i + 2) * DAY_MS).toISOString().slice(0, 16);
    await mara.must('POST', `${MARA}/schedule`, { ...event, start, zone: 'Europe/Berlin' });
  }
}

async function support(cluster, fans) {
  for (const [i, fan] of fans.entries()) {
    await fan.must('PUT', `${MARA}/follow`);
    await (await fan.order('mara', 'subscribe', { tier: i + 1 })).pay();
    await (await fan.order('mara', 'tip', { minor: 1250, text: LINES[i] })).pay();
    const chat = await Chat.open(cluster.nodes[0].ws, { room: 'mara', token: fan.token });
    await until('a message', async () => (await chat.send(LINES[i])).offset);
    await chat.close();
  }
}

async function protect(cluster, name, choice) {
  const owner = await Member.streamer(cluster, name);
  await owner.must('PUT', `/api/channels/${name}/audience`, choice);
  return owner;
}

async function fill(cluster, receiver) {
  const [node] = cluster.nodes;
  await signUpReady(cluster);
  const ada = await Member.join(cluster, 'ada');
  await cluster.admin('PUT', '/api/admin/users/ada/role', { role: 'operator' });
  const mara = await Member.streamer(cluster, 'mara');
  const layla = await protect(cluster, 'layla', { audience: 'password', password: PASSWORD });
  const noor = await protect(cluster, 'noor', { audience: 'subscribers', guests: ['ada'] });
  const sora = await Member.streamer(cluster, 'sora');
  await sora.must('PUT', '/api/channels/sora/audience/live', { audience: 'subscribers' });
  const teo = await Member.join(cluster, 'teo_aus_der_siebten_b');
  await layla.must('PUT', '/api/me/shown-name', { shown_name: 'ليلى الخطيب' });
  await brand(ada);
  await dress(mara);
  const [working, failing] = [receiver.newHook(), receiver.newHook()];
  failing.answer = () => 503;
  await mara.must('POST', `${MARA}/webhooks`, { url: working.url });
  await ada.must('POST', '/api/admin/webhooks', { url: failing.url, format: 'slack' });
  await Relay.create(cluster, { region: 'eu' });

  const { stream_key: key } = await mara.must('POST', `${MARA}/key`);
  const encoder = stream(node, key, 12, { burst: 9 });
  await until('the stream', () => liveReady(node, 'mara'));
  await support(cluster, [teo, layla, noor]);
  await encoder.done;
  const { broadcast } = await recording(node, 'mara');
  await mara.must('PUT', `${MARA}/audience/${broadcast}`, { audience: 'users' });
  await teo.must('POST', '/api/reports', { channel: 'mara', user: 'noor', reason: 'Werbung' });
  const { events } = await mara.must('GET', `${MARA}/schedule`);
  await teo.must('PUT', `${MARA}/schedule/${events[0].id}/reminder`);
  return { people: { ada, mara, noor, teo }, broadcast, event: events[0].id };
}

export async function startShowcase() {
  const receiver = await Receiver.open();
  const config = `${OPEN_SITE}
limits.request_ms_per_address = 0
webhooks.hosts = ${receiver.host}`;
  let cluster;
  const stop = async () => {
    await cluster?.stop();
    receiver.close();
  };
  try {
    cluster = await Cluster.start(config, undefined, 1);
    return { cluster, stop, ...(await fill(cluster, receiver)) };
  } catch (error) {
    await stop();
    throw error;
  }
}
