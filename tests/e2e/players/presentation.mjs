// Loads a master playlist with all that it names, as a player would, for rules.mjs.
import { measure, tracksOf } from './fmp4.mjs';

export function attributesOf(text) {
  const pairs = [...text.matchAll(/([A-Z0-9-]+)=(?:"([^"]*)"|([^,]*))/g)];
  return Object.fromEntries(pairs.map(([, name, quoted, plain]) => [name, quoted ?? plain]));
}

const linesOf = (text) =>
  text.split('\n').map((line) => {
    const [, tag, value = ''] = /^#(?:EXT-X-)?([A-Z0-9-]+):?(.*)/.exec(line) ?? [];
    return { tag, value, uri: /^[^#]/.test(line) ? line : undefined };
  });

function parseMaster(text, base) {
  const master = { variants: [], renditions: [], iframes: [] };
  const lists = { MEDIA: master.renditions, 'I-FRAME-STREAM-INF': master.iframes };
  const lines = linesOf(text);
  lines.forEach(({ tag, value }, i) => {
    const entry = attributesOf(value);
    if (tag === 'STREAM-INF') master.variants.push({ ...entry, URI: lines[i + 1].uri });
    else lists[tag]?.push(entry);
  });
  for (const entry of Object.values(master).flat()) entry.url = new URL(entry.URI, base).href;
  return master;
}

function parseMedia(text, url) {
  const lines = linesOf(text);
  const playlist = { url, text, lines, tags: {}, segments: [], parts: [], reports: [] };
  let next = {};
  let [init, discontinuities] = [undefined, 0];
  const take = {
    MAP: (value) => (init = new URL(attributesOf(value).URI, url).href),
    EXTINF: (value) => (next.duration = parseFloat(value)),
    GAP: () => (next.isGap = true),
    DISCONTINUITY: () => (next.isDiscontinuity = ++discontinuities > 0),
    PART: (value) =>
      playlist.parts.push({ ...attributesOf(value), parent: playlist.segments.length }),
    'RENDITION-REPORT': (value) =>
      playlist.reports.push(new URL(attributesOf(value).URI, url).href),
  };
  for (const { tag, value, uri } of lines) {
    if (tag) playlist.tags[tag] = value;
    take[tag]?.(value);
    if (!uri) continue;
    playlist.segments.push({
      ...next,
      init,
      url: new URL(uri, url).href,
      number: Number(playlist.tags['MEDIA-SEQUENCE'] ?? 0) + playlist.segments.length,
      discontinuities: Number(playlist.tags['DISCONTINUITY-SEQUENCE'] ?? 0) + discontinuities,
    });
    next = {};
  }
  const { tags } = playlist;
  return Object.assign(playlist, {
    target: Number(tags.TARGETDURATION),
    control: attributesOf(tags['SERVER-CONTROL'] ?? ''),
    partTarget: Number(attributesOf(tags['PART-INF'] ?? '')['PART-TARGET']),
    isLive: !('ENDLIST' in tags) && !('PLAYLIST-TYPE' in tags),
  });
}

async function bytesAt(url) {
  const response = await fetch(url);
  return response.ok ? Buffer.from(await response.arrayBuffer()) : undefined;
}

const network = {
  text: async (url) => (await bytesAt(url))?.toString(),
  /** undefined: it does not load. */
  async segment({ url, init }) {
    const [bytes, head] = await Promise.all([bytesAt(url), init && bytesAt(init)]);
    if (!bytes || (init && !head)) return undefined;
    return { bits: 8 * bytes.length, tracks: head ? measure(bytes, tracksOf(head)) : [] };
  },
};

/** Each entry of the master playlist gets its `playlist`, and each segment its `media`. */
export async function load(url, source = network) {
  const text = await source.text(url);
  if (text === undefined) throw new Error(`${url} does not load`);
  const master = parseMaster(text, url);
  const entries = Object.values(master).flat();
  const texts = await Promise.all(entries.map((entry) => source.text(entry.url)));
  for (const [i, entry] of entries.entries()) {
    entry.playlist = texts[i] === undefined ? undefined : parseMedia(texts[i], entry.url);
    for (const segment of entry.playlist?.segments ?? [])
      segment.media = segment.isGap ? undefined : await source.segment(segment);
  }
  const playlists = entries.flatMap(({ playlist }) => playlist ?? []);
  return { ...master, url, text, lines: linesOf(text), entries, playlists };
}
