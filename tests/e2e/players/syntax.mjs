// The rules of rules.mjs that need only the lines of one playlist.
import { attributesOf } from './presentation.mjs';

const ATTRIBUTE = /([A-Z0-9-]+)=(?:"[^"\r]+"|[^",\s]+)/g;
const ATTRIBUTE_LIST = new RegExp(`^${ATTRIBUTE.source}(?:,${ATTRIBUTE.source})*$`);
const ABSOLUTE_URI = /^[a-z][a-z0-9+.-]*:/i;

const MASTER_TAGS = ['MEDIA', 'STREAM-INF', 'I-FRAME-STREAM-INF'];
const BASIC_TAGS = ['EXTM3U', 'VERSION', 'INDEPENDENT-SEGMENTS', 'START'];
const SEQUENCE_TAGS = ['MEDIA-SEQUENCE', 'DISCONTINUITY-SEQUENCE'];
const PLAYLIST_TAGS = [
  ...SEQUENCE_TAGS,
  'TARGETDURATION',
  'ENDLIST',
  'PLAYLIST-TYPE',
  'I-FRAMES-ONLY',
  'PART-INF',
  'SERVER-CONTROL',
];
const PARENT_TAGS = ['DISCONTINUITY', 'MAP', 'PROGRAM-DATE-TIME'];
const SEGMENT_TAGS = [...PARENT_TAGS, 'EXTINF', 'GAP', 'PART'];
// For each tag with an attribute list. Weir never abbreviates a rendition report.
const REQUIRED = {
  MAP: ['URI'],
  MEDIA: ['TYPE', 'GROUP-ID', 'NAME'],
  PART: ['URI', 'DURATION'],
  'PART-INF': ['PART-TARGET'],
  'PRELOAD-HINT': ['TYPE', 'URI'],
  'RENDITION-REPORT': ['URI', 'LAST-MSN'],
  'SERVER-CONTROL': [],
  'STREAM-INF': ['BANDWIDTH'],
  'I-FRAME-STREAM-INF': ['BANDWIDTH', 'URI'],
};

const files = (p) => [p, ...p.playlists];
const linesWith = (file, tags) => file.lines.filter(({ tag }) => tags.includes(tag));
const has = (file, ...tags) => linesWith(file, tags).length > 0;
const attributeLists = (file) => linesWith(file, Object.keys(REQUIRED));

function isAttributeList({ value }) {
  const names = [...value.matchAll(ATTRIBUTE)].map(([, name]) => name);
  return ATTRIBUTE_LIST.test(value) && new Set(names).size === names.length;
}

function hasRequired({ tag, value }) {
  const attributes = attributesOf(value);
  return REQUIRED[tag].every((name) => name in attributes);
}

function hasLateSequence({ lines }) {
  const firstSegment = lines.findIndex(({ tag, uri }) => uri || tag === 'DISCONTINUITY');
  return firstSegment >= 0 && has({ lines: lines.slice(firstSegment) }, ...SEQUENCE_TAGS);
}

function hasTagAmongParts({ lines }) {
  let followsPart = false;
  for (const { tag, uri } of lines) {
    if (followsPart && PARENT_TAGS.includes(tag)) return true;
    followsPart = tag === 'PART' || (followsPart && !uri);
  }
  return false;
}

function leastVersion({ tags, lines }) {
  const isIFrames = 'I-FRAMES-ONLY' in tags;
  if ('MAP' in tags) return isIFrames ? 5 : 6;
  if (isIFrames) return 4;
  return lines.some(({ tag, value }) => tag === 'EXTINF' && /^\d*\./.test(value)) ? 3 : 1;
}

export const syntaxRules = {
  'RFC 4.2: an attribute list is well-formed, and repeats no name': (p) =>
    files(p).filter((file) => !attributeLists(file).every(isAttributeList)),
  'RFC 4.4: a tag has its required attributes': (p) =>
    files(p).filter((file) => !attributeLists(file).every(hasRequired)),
  'RFC 4.4.1.1: a playlist begins with EXTM3U': (p) =>
    files(p).filter(({ text }) => !/^#EXTM3U\r?\n/.test(text)),
  'RFC 4.4.1.2, 4.4.2, 4.4.3: a tag for the whole playlist occurs once': (p) =>
    files(p).filter((file) =>
      [...BASIC_TAGS, ...PLAYLIST_TAGS].some((tag) => linesWith(file, [tag]).length > 1),
    ),
  'RFC 4.4.3.1: the target duration is a positive integer': (p) =>
    p.playlists.filter(({ tags, target }) => !/^\d+$/.test(tags.TARGETDURATION) || target < 1),
  'RFC 4.4.3.2, 4.4.3.3: the sequence numbers precede the segments': (p) =>
    p.playlists.filter(hasLateSequence),
  'RFC 4.4.3.7: a playlist with parts has EXT-X-PART-INF': (p) =>
    p.playlists.filter((each) => has(each, 'PART') && !has(each, 'PART-INF')),
  'RFC 4.4.4.1: each segment has an EXTINF': (p) =>
    p.playlists.flatMap((each) => each.segments.filter(({ duration }) => !(duration >= 0))),
  "RFC 4.4.4.9: a segment's tags precede its parts": (p) => p.playlists.filter(hasTagAmongParts),
  'RFC 4.4.5.3: an ended playlist has no hint': (p) =>
    p.playlists.filter((each) => has(each, 'ENDLIST') && has(each, 'PRELOAD-HINT')),
  'RFC 4.4.5.4: a report has a relative URI': (p) =>
    p.playlists.filter((each) =>
      linesWith(each, ['RENDITION-REPORT']).some(({ value }) =>
        ABSOLUTE_URI.test(attributesOf(value).URI),
      ),
    ),
  'RFC 4.4.6: master and media playlists keep to their own tags': (p) =>
    files(p).filter(
      (file) => has(file, ...MASTER_TAGS) && has(file, ...PLAYLIST_TAGS, ...SEGMENT_TAGS),
    ),
  'RFC 8: the version allows the tags': (p) =>
    p.playlists.filter((each) => Number(each.tags.VERSION ?? 1) < leastVersion(each)),
};
