// A user's program for the installed package. It is compiled, and not run.
import { Site, WeirError, type Api, type UploadProgress } from 'weir-client';

const site = new Site({ url: 'https://live.example.org', token: 'wt_example', fetch, WebSocket });
const room = site.room('mara', { after: 7 });

room.on('message', async ({ user, text, offset }) => {
  await room.send(`${user.toUpperCase()}: ${text}`, { reply_to: offset });
  await room.ban(user, { seconds: 60 });
});
room.on('gap', ({ after, until }) => until - after);
room.on('error', (error) => error instanceof WeirError && error.code.length);
// @ts-expect-error: no such event
room.on('mesage', () => undefined);
// @ts-expect-error: a follow has no text
room.on('follow', ({ text }) => text);
// @ts-expect-error: the field is `seconds`
await room.ban('otto', { duration: 60 });

const { stream_key } = await site.ask('POST', '/api/channels/mara/key');
stream_key satisfies string;
// @ts-expect-error: the response has types
stream_key satisfies number;
// @ts-expect-error: a title is a text
await site.ask('POST', '/api/channels/mara', { title: 7 });

for await (const stream of site.list('/api/streams', 'streams')) {
  stream satisfies Api.Stream;
  // @ts-expect-error: the items have types
  stream.viewers satisfies string;
}

const onProgress = ({ sent }: UploadProgress) => console.log(sent);
const id = await site.upload('mara', new Blob(['video']), { title: 'Concert', onProgress });
id satisfies string;
