// A program for the client of @hey-api/openapi-ts.
import { createClient, type Client } from './generated/hey/client/index.js';
import * as weir from './generated/hey/index.js';
import { ACCEPT, must, POLL_MS, sleep, TITLE, type Given, type Seen } from './story.js';

async function upload(client: Client, { channel: name, video }: Given): Promise<Seen['upload']> {
  const created = await weir.createUpload({
    client,
    path: { name },
    headers: { 'Tus-Resumable': '1.0.0', 'Upload-Length': video.size, 'Upload-Metadata': TITLE },
  });
  const path = { name, id: must(created).upload };
  const appended = await weir.appendToUpload({
    client,
    path,
    headers: { 'Tus-Resumable': '1.0.0', 'Upload-Offset': 0 },
    body: video,
    throwOnError: true,
  });
  for (;;) {
    const { state } = must(await weir.getUpload({ client, path }));
    if (state === 'done' || state === 'refused') {
      const location = created.response?.headers.get('Location') ?? null;
      const offset = appended.response.headers.get('Upload-Offset');
      return { location, id: path.id, offset, state };
    }
    await sleep(POLL_MS);
  }
}

async function drafts(client: Client, name: string): Promise<string[]> {
  const listed = await weir.listBroadcasts({ client, path: { name }, query: { personal: '1' } });
  return must(listed)
    .broadcasts.filter(({ draft }) => draft)
    .map(({ title }) => title);
}

export async function run(given: Given): Promise<Seen> {
  const { url: baseUrl, channel: name } = given;
  const anonymous = createClient({ baseUrl, headers: ACCEPT });
  const client = createClient({ baseUrl, auth: given.token, headers: ACCEPT });
  const path = { name };

  const { followers } = must(await weir.listFollowers({ client, path }));
  const { streams } = must(await weir.listStreams({ client }));
  // @ts-expect-error A type that accepted everything would compile too.
  void streams[0]?.no_such_field;
  const { users } = must(
    await weir.adminListUsers({ client: anonymous, headers: { 'X-Weir-Secret': given.secret } }),
  );
  const refused = await weir.adminListUsers({ client, headers: { 'X-Weir-Secret': 'wrong' } });
  const { error, response } = await weir.createCollection({ client, path, body: { title: '' } });
  if (!error) throw new Error('an empty title was accepted');

  return {
    me: must(await weir.getMe({ client })).user,
    followers: followers.map(({ user }) => user),
    liveChannels: streams.map(({ channel }) => channel),
    upload: await upload(client, given),
    drafts: { withToken: await drafts(client, name), without: await drafts(anonymous, name) },
    error: { status: response?.status, code: error.error, field: error.field },
    hasUser: users.some((user) => user.name === name),
    wrongSecret: refused.error?.error,
  };
}
