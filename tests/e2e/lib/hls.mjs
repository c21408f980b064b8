// Parses playlists.
import HLS from 'hls-parser';

HLS.setOptions({ strictMode: true });
export const parseStrictly = HLS.parse;

export async function liveReady(node, channel) {
  const { streams } = await node.json('/api/streams');
  return streams.find((s) => s.channel === channel && s.ready);
}

/** A parsed media playlist, with the fields that tests use. */
export async function mediaPlaylist(node, path) {
  const text = await (await node.get(path)).text();
  const parsed = HLS.parse(text);
  return {
    text,
    parsed,
    first: parsed.mediaSequenceBase,
    last: parsed.mediaSequenceBase + parsed.segments.length - 1,
    ended: parsed.endlist,
    uris: parsed.segments.map((s) => s.uri).filter(Boolean),
  };
}

export async function masterPlaylist(node, path) {
  const parsed = HLS.parse(await (await node.get(path)).text());
  return parsed.variants.filter((v) => !v.isIFrameOnly).map((v) => v.uri);
}
