// A program for the types of openapi-typescript, with openapi-fetch.
import createClient from 'openapi-fetch';
import type { paths } from './generated/schema.js';
import { ACCEPT, must, POLL_MS, sleep, TITLE, type Given, type Seen } from './story.js';

type Client = ReturnType<typeof createClient<paths>>;

async function upload(client: Client, { channel: name, video }: Given): Promise<Seen['upload']> {
  const created = await client.POST('/api/channels/{name}/uploads', {
    params: {
      path: { name },
      header: { 'Tus-Resumable': '1.0.0', 'Upload-Length': video.size, 'Upload-Metadata': TITLE },
    },
  });
  const path = { name, id: must(created).upload };
  const appended = await client.PATCH('/api/channels/{name}/uploads/{id}', {
    params: { path, header: { 'Tus-Resumable': '1.0.0', 'Upload-Offset': 0 } },
    headers: { 'Content-Type': 'application/offset+octet-stream' },
    body: '', // this generator has no type for bytes
    bodySerializer: () => video,
  });
  if (appended.error) throw new Error(appended.error.message);
  for (;;) {
    const read = await client.GET('/api/channels/{name}/uploads/{id}', { params: { path } });
    const { state } = must(read);
    if (state === 'done' || state === 'refused') {
      const location = created.response.headers.get('Location');
      const offset = appended.response.headers.get('Upload-Offset');
      return { location, id: path.id, offset, state };
    }
    await sleep(POLL_MS);
  }
}

async function drafts(client: Client, name: string): Promise<string[]> {
  const params = { path: { name }, query: { personal: '1' } };
  const { broadcasts } = must(await client.GET('/api/channels/{name}/broadcasts', { params }));
  return broadcasts.filter(({ draft }) => draft).map(({ title }) => title);
}

export async function run(given: Given): Promise<Seen> {
  const { url: baseUrl, channel: name } = given;
  const anonymous = createClient<paths>({ baseUrl, headers: ACCEPT });
  const headers = { ...ACCEPT, Authorization: `Bearer ${given.token}` };
  const client = createClient<paths>({ baseUrl, headers });
  const params = { path: { name } };

  const { followers } = must(await client.GET('/api/channels/{name}/followers', { params }));
  const { streams } = must(await anonymous.GET('/api/streams'));
  // @ts-expect-error A type that accepted everything would compile too.
  void streams[0]?.no_such_field;
  const { users } = must(
    await anonymous.GET('/api/admin/users', {
      params: { header: { 'X-Weir-Secret': given.secret } },
    }),
  );
  const refused = await client.GET('/api/admin/users', {
    params: { header: { 'X-Weir-Secret': 'wrong' } },
  });
  const { error, response } = await client.POST('/api/channels/{name}/collections', {
    params,
    body: { title: '' },
  });
  if (!error) throw new Error('an empty title was accepted');

  return {
    me: must(await client.GET('/api/me')).user,
    followers: followers.map(({ user }) => user),
    liveChannels: streams.map(({ channel }) => channel),
    upload: await upload(client, given),
    drafts: { withToken: await drafts(client, name), without: await drafts(anonymous, name) },
    error: { status: response.status, code: error.error, field: error.field },
    hasUser: users.some((user) => user.name === name),
    wrongSecret: refused.error?.error,
  };
}
