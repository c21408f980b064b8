// A site with people, live channels, past broadcasts and a busy chat.
import { Chat } from './chat.mjs';
import { until } from './cluster.mjs';
import { liveReady } from './hls.mjs';
import { Person, signUpReady } from './people.mjs';
import { publish } from './stream.mjs';

const REPEAT = 'loop=loop=-1:size=30'; // computing every picture would take most of a core
const SIZE = 'size=640x360:rate=15';
export const CHANNELS = [
  {
    name: 'mara',
    title: 'No map, no deaths: the last lighthouse 🏮',
    category: 'Lantern Tides',
    language: 'en',
    tags: ['Calm', 'No spoilers'],
    description: 'I row slowly, paint badly and read every message.',
    source: `mandelbrot=${SIZE}`,
  },
  {
    name: 'layla',
    title: 'برمجة مباشرة: محرّك خرائط من الصفر',
    category: 'Live coding',
    language: 'ar',
    tags: ['C'],
    source: `life=${SIZE}:ratio=0.2:mold=40:life_color=#2dd4bf:death_color=#0a2a30`,
  },
  {
    name: 'sora',
    title: '夜のろくろ ─ 茶碗を十個つくります',
    category: 'Pottery',
    language: 'ja',
    tags: ['Calm'],
    source: `gradients=${SIZE}:c0=#85480a:c1=#091418`,
  },
];
const LINES = [
  'good evening from the kitchen 🥘',
  'こんばんは',
  'that rock again 😬',
  'الموسيقى هنا رائعة، ما اسمها؟',
  'first time here, is it always this calm?',
];

/** Signs up; returns the person with a cookie. */
export async function join(cluster, name, email) {
  const person = new Person(cluster);
  await person.must('POST', '/api/signup', {
    name,
    password: 'correct horse',
    ...(email && { email }),
  });
  person.name = name;
  return person;
}

/** Starts the encoders. `stop` ends them. */
export async function populate(cluster) {
  await signUpReady(cluster);
  const streams = [];
  const owners = {};
  const people = {};
  for (const { name, source, ...about } of CHANNELS) {
    const owner = await join(cluster, name);
    await owner.must('POST', '/api/channels', {});
    await owner.must('POST', `/api/channels/${name}`, about);
    const { stream_key: key } = await owner.must('POST', `/api/channels/${name}/key`);
    streams.push(
      publish(
        `${cluster.nodes[streams.length % cluster.nodes.length].rtmp}/${key}`,
        undefined,
        `${source},${REPEAT}`,
      ),
    );
    owners[name] = owner;
  }
  for (const node of cluster.nodes) {
    for (const { name, category } of CHANNELS) {
      await until(`${name} is live on ${node.name}`, () => liveReady(node, name));
      await until(
        `${category} is found`,
        async () => (await node.json(`/api/search?q=${category}`)).categories.length,
      );
    }
  }
  for (const [i, text] of LINES.entries()) {
    const user = await join(cluster, `guest${i}`);
    people[user.name] = user;
    const { token } = await user.must('POST', '/api/me/tokens', { name: 'chat' });
    const chat = await Chat.open(cluster.nodes[0].ws, { room: 'mara', token });
    await until('a message', async () => (await chat.send(text)).offset);
    await chat.close();
  }
  return { owners, people, streams, stop: () => Promise.all(streams.map((s) => s.stop())) };
}

/** The person's log-in for a browser window. */
export async function logInAs(context, person, node) {
  const [name, ...value] = person.cookie.split('=');
  const url = node.https ?? node.http;
  await context.addCookies([
    { name, value: value.join('='), url, httpOnly: true, sameSite: 'Lax' },
    { name: 'weir_user', value: person.name, url, sameSite: 'Lax' },
  ]);
}
