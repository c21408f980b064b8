// tsc must refuse the marked lines. Nothing runs this file.
import { Site, type Api } from '../src/index.js';

export async function uses(site: Site, name: string): Promise<unknown[]> {
  const channel: Api.Channel = await site.ask('GET', `/api/channels/${name}`);
  const changes: Api.StreamChanges = await site.ask('GET', '/api/streams/changes');
  const own = await site.ask<{ a: number }>('GET', name);
  const clip: Api.Clip = await site.ask('POST', `/api/channels/${name}/clips`, { title: 'a' });
  // @ts-expect-error: a required field is missing
  await site.ask('POST', `/api/channels/${name}/clips`, { seconds: 5 });
  for await (const stream of site.list(`/api/streams?category=${name}`, 'streams')) {
    // @ts-expect-error: a number
    stream.viewers.trim();
    stream.channel.trim();
  }
  const room = site.room(name);
  room.on('message', ({ text }) => room.send(text));
  room.on('raided', ({ viewers }) => viewers.toFixed());
  room.on('stream_start', ({ broadcast }) => broadcast.trim());
  // @ts-expect-error: a ban has no text
  room.on('ban', ({ text }) => text);
  // @ts-expect-error: no such event
  room.on('mesage', () => undefined);
  return [channel, changes, own.a, clip];
}
