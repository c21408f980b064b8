// PeerTube's export of an account: `peertube/videos.json`, and the files that it names.
import { parseDate } from './dates';
import { cleanPath, folderOf, nameOf } from './files/names';
import type { Privacy, Problem, Reading, SourceFile, Video } from './types';
import { fieldsOf, groupBy, listOf, millisecondsOf, numberOf, textOf, urlOf } from './values';
import type { Fields } from './values';
import { newVideo, sourceOf } from './video';

const PRIVACY: Privacy[] = ['unknown', 'public', 'unlisted', 'private', 'users', 'private'];
const WATCH_LATER = 2;
/** PeerTube's usual links have a UUID in these 58 digits. */
const DIGITS = '123456789abcdefghijkmnopqrstuvwxyzABCDEFGHJKLMNPQRSTUVWXYZ';
const UUID = /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/i;

function shortId(uuid: string): string {
  let short = '';
  for (let rest = BigInt(`0x${uuid.replace(/-/g, '')}`); rest > 0n; rest /= 58n) {
    short = DIGITS[Number(rest % 58n)] + short;
  }
  return short.padStart(22, DIGITS[0]);
}

/** The same for both forms of an id. */
export function peerTubeSource(id: string): string {
  if (UUID.test(id)) return sourceOf('peertube', id.toLowerCase());
  const digits = id.length === 22 ? [...id].map((digit) => DIGITS.indexOf(digit)) : [-1];
  if (digits.includes(-1)) return sourceOf('peertube', id);
  const hex = digits.reduce((sum, digit) => sum * 58n + BigInt(digit), 0n).toString(16);
  const uuid = hex.padStart(32, '0').replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
  return sourceOf('peertube', uuid);
}

export function peerTubeUrls(source: string, url: URL | undefined): string[] {
  const uuid = source.slice('peertube:'.length);
  if (!url) return [];
  if (!UUID.test(uuid)) return [url.href];
  return [`${url.origin}/w/${shortId(uuid)}`, `${url.origin}/videos/watch/${uuid}`];
}

/** A video, with the paths of its files. */
interface Entry {
  video: Video;
  isLive: boolean;
  file?: string;
  thumbnail?: string;
  captions: { language: string; path: string }[];
}

/** What is kept of a JSON file. Its stream keys and passwords go no further than this. */
export interface PeerTubeDocument extends Omit<Reading, 'videos'> {
  entries: Entry[];
}

const privacyOf = (fields: Fields) => PRIVACY[numberOf(fields.privacy) ?? 0] ?? 'unknown';

function videoOf(fields: Fields): Video {
  const source = peerTubeSource(textOf(fields.uuid).trim());
  const { originallyPublishedAt, firstPublishedAt, publishedAt, createdAt } = fields;
  const date = textOf(originallyPublishedAt || firstPublishedAt || publishedAt || createdAt);
  const dateMs = parseDate(date);
  return newVideo({
    source,
    title: textOf(fields.name),
    description: textOf(fields.description),
    dateMs,
    durationMs: millisecondsOf(fields.duration),
    privacy: privacyOf(fields),
    chapters: listOf(fields.chapters).map((chapter) => ({
      at_ms: millisecondsOf(chapter.timecode) ?? -1,
      title: textOf(chapter.title),
    })),
    oldUrls: peerTubeUrls(source, urlOf(fields.url)),
    channel: textOf(fieldsOf(fields.channel).name) || undefined,
    problems: date && dateMs === undefined ? [{ code: 'bad_date', detail: date }] : [],
  });
}

function entryOf(fields: Fields, folder: string): Entry {
  const { videoFile, thumbnail, captions } = fieldsOf(fields.archiveFiles);
  const pathOf = (path: unknown) => cleanPath(folder + textOf(path));
  return {
    video: videoOf(fields),
    isLive: fields.isLive === true,
    file: videoFile ? pathOf(videoFile) : undefined,
    thumbnail: thumbnail ? pathOf(thumbnail) : undefined,
    captions: Object.entries(fieldsOf(captions)).map(([language, path]) => ({
      language,
      path: pathOf(path),
    })),
  };
}

function collectionOf(fields: Fields): Reading['collections'][number] {
  const idOf = (element: Fields) => nameOf(urlOf(element.videoUrl)?.pathname ?? '');
  return {
    source: sourceOf('peertube', textOf(fields.uuid) || textOf(fields.displayName)),
    title: textOf(fields.displayName),
    description: textOf(fields.description),
    privacy: privacyOf(fields),
    videos: listOf(fields.elements).map((element) => peerTubeSource(idOf(element))),
  };
}

export function isPeerTubeFile(name: string): boolean {
  return /^(videos|video-playlists)( ?\(\d+\))?\.json$/i.test(name);
}

/** undefined: the file is not PeerTube's. */
export function peerTubeDocument(path: string, json: unknown): PeerTubeDocument | undefined {
  const { videos, videoPlaylists } = fieldsOf(json);
  if (!Array.isArray(videos) && !Array.isArray(videoPlaylists)) return undefined;
  const entries: Entry[] = [];
  const problems: Problem[] = [];
  listOf(videos).forEach((fields, i) => {
    if (textOf(fields.uuid).trim()) entries.push(entryOf(fields, folderOf(path)));
    else problems.push({ code: 'bad_row', file: path, detail: String(i + 1) });
  });
  const playlists = listOf(videoPlaylists).filter((p) => numberOf(p.type) !== WATCH_LATER);
  return { entries, problems, collections: playlists.map(collectionOf) };
}

type Find = (path: string) => SourceFile | undefined;

/** Names have a UUID, so a name alone finds a file that was moved. */
function finderOf(files: SourceFile[]): Find {
  const byPath = new Map(files.map((file) => [file.path, file]));
  const byName = groupBy(files, (file) => file.name);
  return (path) => {
    const named = byName.get(nameOf(path));
    return byPath.get(path) ?? (named?.length === 1 ? named[0] : undefined);
  };
}

function withFiles(entry: Entry, find: Find): Video {
  const video: Video = { ...entry.video, captions: [], problems: [...entry.video.problems] };
  video.file = entry.file ? find(entry.file) : undefined;
  if (!video.file) {
    video.problems.push(entry.isLive ? { code: 'live' } : { code: 'no_file', file: entry.file });
  }
  if (entry.thumbnail) {
    video.thumbnail = find(entry.thumbnail);
    if (!video.thumbnail) video.problems.push({ code: 'no_thumbnail', file: entry.thumbnail });
  }
  for (const { language, path } of entry.captions) {
    const file = find(path);
    if (file) video.captions.push({ language, file });
    else video.problems.push({ code: 'no_captions', file: path });
  }
  return video;
}

export function readPeerTube(documents: PeerTubeDocument[], files: SourceFile[]): Reading {
  const find = finderOf(files);
  const entries = documents.flatMap((document) => document.entries);
  const problems = documents.flatMap((document) => document.problems);
  if (entries.some((entry) => !entry.isLive) && !entries.some((entry) => entry.file)) {
    problems.push({ code: 'no_video_files' });
  }
  return {
    videos: entries.map((entry) => withFiles(entry, find)),
    collections: documents.flatMap((document) => document.collections),
    problems,
  };
}
