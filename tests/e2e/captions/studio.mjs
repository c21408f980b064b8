// A channel with a token for captions only.
import assert from 'node:assert/strict';
import { until } from '../lib/cluster.mjs';
import { parseStrictly } from '../lib/hls.mjs';
import { studio } from '../lib/recording.mjs';

export async function captionStudio(cluster, name) {
  const channel = await studio(cluster, name);
  const login = await cluster.create(`/api/admin/users/${name}/tokens`, { scopes: ['session'] });
  const made = await cluster.nodes[0].fetch('/api/me/tokens', {
    method: 'POST',
    headers: { authorization: `Bearer ${login.token}` },
    body: '{"scopes":["captions"]}',
  });
  const { token } = await made.json();
  const send = async (method, path, body) => {
    const node = cluster.nodes.find((each) => !each.ended);
    const headers = { authorization: `Bearer ${token}` };
    const answer = await node.fetch(`/api/channels/${name}${path}`, { method, body, headers });
    const file = await answer.text();
    return { status: answer.status, ...(file.startsWith('{') ? JSON.parse(file) : { file }) };
  };
  const post = (cue) => send('POST', '/captions', JSON.stringify({ language: 'en', ...cue }));
  const say = async (cue) => {
    const answer = await until('a live stream', async () => {
      const result = await post(cue);
      return result.status < 409 && result;
    });
    assert.equal(answer.status, 200, answer.message);
  };
  return { ...channel, token, send, post, say };
}

export const textAt = async (server, path) => (await server.get(path)).text();

export const pathIn = (base, uri) => new URL(uri, `http://host${base}`).pathname;

/** All segments of a language in a master playlist, as one text. */
export async function subtitles(server, master, language) {
  const { variants } = parseStrictly(await textAt(server, master));
  const path = pathIn(master, variants[0].subtitles.find((s) => s.language === language).uri);
  const playlist = await textAt(server, path);
  if (!playlist.includes('TYPE:EVENT')) parseStrictly(playlist); // it demands blocking reloads
  const read = async (uri) => (await server.fetch(pathIn(path, uri))).text();
  return (await Promise.all(playlist.match(/^.*\.vtt$/gm).map(read))).join('');
}

export async function firstDate(node, name, broadcast) {
  const playlist = await until('a segment', () =>
    textAt(node, `/hls/${name}/vod/${broadcast}/source.m3u8`),
  );
  return Date.parse(/DATE-TIME:(.*)/.exec(playlist)[1]);
}

export function liveBroadcast(node, name) {
  return until(
    'a broadcast',
    async () => (await node.json(`/api/channels/${name}/broadcasts`)).broadcasts[0].broadcast,
  );
}
