// library.mjs FOLDER SITE DONE: gives the site of ./dev up a channel with videos, a collection and
// an event, and then creates the file DONE. It adds only what is missing, so it can be interrupted.
import { execFileSync } from 'node:child_process';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { makeFilm } from './film.mjs';

const [folder, site, doneFile] = process.argv.slice(2);
const OWNER = 'demo';
const CHANNEL = 'riverside';
const PATH = `/api/channels/${CHANNEL}`;
const DAY_MS = 86_400_000;
const TRIES = 120;

const COLLECTION = {
  title: 'A day on the river',
  description: 'Four short films, from the first light to the night.',
};
const FILMS = [
  {
    title: 'First light',
    description: 'Mist lifts from the valley.\nThe next film of the collection follows this one.',
    seconds: 16,
    colours: [0x4b4f9e, 0xffc3a8, 0x33305e, 0xfff3d6],
    sun: { x: 1.5, y: 0.33 },
  },
  {
    title: 'Green banks',
    description: 'The hills at noon.\nLog in as demo to change this text in the studio.',
    seconds: 12,
    colours: [0x1673b8, 0xc4efe6, 0x0d4f43, 0xfffdf0],
    sun: { x: 1.65, y: 0.17 },
  },
  {
    title: 'Golden hour',
    description: 'The sun sets behind the weir.\nThe search finds a video by its title.',
    seconds: 20,
    colours: [0x7a2559, 0xffa94d, 0x3a1233, 0xffeeb0],
    sun: { x: 1.25, y: 0.32 },
  },
  {
    title: 'Still water',
    description: 'The moon over the quiet river.\nYour own files can join it: press Upload.',
    seconds: 14,
    colours: [0x070d2b, 0x2f6690, 0x050b1c, 0xe6f1ff],
    sun: { x: 1.55, y: 0.22 },
  },
];

const asOperator = { 'x-weir-secret': readFileSync(`${folder}/secret`, 'utf8').trim() };
const asOwner = {};

async function request(method, path, body, headers = asOwner) {
  const response = await fetch(site + path, { method, headers, body: JSON.stringify(body) });
  if (!response.ok) throw new Error(`${method} ${path}: ${await response.text()}`);
  return response.json();
}

const exists = async (path) => (await fetch(site + path, { method: 'HEAD' })).ok;

/** A node may be down for a while: the tutorial on failover stops one. */
async function patiently(step) {
  for (let tries = 1; ; tries++) {
    try {
      return await step();
    } catch (error) {
      if (tries === TRIES) throw error;
      console.error(error.message);
      await sleep(1000);
    }
  }
}

/** Until then, the stream has the processors to itself. */
async function awaitStream() {
  if (!(await exists(`/hls/${OWNER}/master.m3u8`))) throw new Error('waiting for the demo stream');
}

async function logIn() {
  const { token } = await request(
    'POST',
    `/api/admin/users/${OWNER}/tokens`,
    { scopes: ['channel'], days: 1 },
    asOperator,
  );
  asOwner.authorization = `Bearer ${token}`;
}

async function addChannel() {
  if (!(await exists(PATH))) {
    await request('POST', '/api/admin/channels', { name: CHANNEL, owner: OWNER }, asOperator);
  }
  await request('POST', PATH, {
    title: 'Films from the river',
    category: 'Nature',
    language: 'en',
    description: 'A sample channel. Its videos were generated on this machine.',
  });
  await request('PUT', `${PATH}/settings`, { shown_name: 'Riverside' });
}

async function addEvent() {
  if ((await request('GET', `${PATH}/schedule`)).events.length > 0) return;
  const event = {
    title: 'An evening by the river',
    description: 'A stream at this time gets this title. Afterwards, its video appears here.',
    start: `${new Date(Date.now() + DAY_MS).toLocaleDateString('sv')}T19:00`,
    weekly: true,
  };
  const zone = Intl.DateTimeFormat().resolvedOptions().timeZone;
  const isKnown = Intl.supportedValuesOf('timeZone').includes(zone);
  await request('POST', `${PATH}/schedule`, { ...event, zone: isKnown ? zone : 'UTC' });
}

async function addCollection() {
  const { collections } = await request('GET', `${PATH}/collections?personal=1`);
  const present = collections.find(({ title }) => title === COLLECTION.title);
  return (present ?? (await request('POST', `${PATH}/collections`, COLLECTION))).collection;
}

async function findVideo(film) {
  const { broadcasts } = await request('GET', `${PATH}/broadcasts?personal=1`);
  return broadcasts.find(({ title }) => title === film.title)?.broadcast;
}

function upload(film) {
  const file = `${folder}/film.mp4`;
  makeFilm(file, film);
  const options = ['--title', film.title, '--config', `${folder}/n1/weir.conf`];
  execFileSync('build/weir', ['recording', 'upload', CHANNEL, file, ...options]);
  rmSync(file);
}

async function addVideo(film, collection) {
  const { uploads } = await request('GET', `${PATH}/uploads`);
  for (const interrupted of uploads.filter(({ title }) => title === film.title)) {
    await fetch(`${site}${PATH}/uploads/${interrupted.upload}`, {
      method: 'DELETE',
      headers: { ...asOwner, 'tus-resumable': '1.0.0' },
    });
  }
  if (!(await findVideo(film))) upload(film);
  const id = await findVideo(film);
  await request('PUT', `${PATH}/broadcasts/${id}/details`, { description: film.description });
  await request('PUT', `${PATH}/audience/${id}`, { audience: 'public' });
  await request('POST', `${PATH}/collections/${collection}/videos`, { broadcasts: [id] });
}

for (const step of [awaitStream, logIn, addChannel, addEvent]) await patiently(step);
const collection = await patiently(addCollection);
for (const film of FILMS) await patiently(() => addVideo(film, collection));
writeFileSync(doneFile, '');
