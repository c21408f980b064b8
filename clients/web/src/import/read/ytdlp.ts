// A folder from yt-dlp. `NAME.info.json` describes NAME.mp4, NAME.webp and NAME.en.vtt.
import { parseDate } from './dates';
import { extensionOf, isImage, isMedia, isUnfinished, isVideo, stemOf } from './files/names';
import { peerTubeSource, peerTubeUrls } from './peertube';
import type { Privacy, Reading, SourceFile, Track, Video } from './types';
import { addTo, fieldsOf, groupBy, listOf, millisecondsOf, numberOf } from './values';
import { textOf, urlOf, type Fields } from './values';
import { hashOf, newVideo, sourceOf, youTubeUrls } from './video';

const INFO = /\.info\.json$/i;
/** Of one video. YouTube offers captions in some hundred languages. */
const FILES_MAX = 1000;
const CAPTION_FORMATS = /\.(vtt|srt|ass|ssa|lrc|ttml|dfxp|srv[123]|json3)$/i;
/** Others, such as `needs_auth`, don't tell whether the video was listed. */
const PRIVACY = new Map<string, Privacy>([
  ['public', 'public'],
  ['unlisted', 'unlisted'],
  ['private', 'private'],
  ['premium_only', 'private'],
  ['subscriber_only', 'private'],
]);
/** yt-dlp also treats all videos of a channel, or of a page, as a playlist. */
const NO_PLAYLIST = /^(twitch:videos.*|vimeo:user|generic|html5)$/;

interface VideoInfo {
  video: Video;
  id: string;
  /** The path of its files, without their extensions. */
  base: string;
  extension: string;
  playlist?: { source: string; title: string; index: number };
}

interface PlaylistInfo {
  collection: Reading['collections'][number];
  isChannel: boolean;
}

/** What is kept of a file. The rest can be a megabyte of formats and cookies. */
export type Info = VideoInfo | PlaylistInfo;

const extractorOf = (f: Fields) => textOf(f.extractor || f.extractor_key || f.ie_key).toLowerCase();
const siteOf = (fields: Fields) => extractorOf(fields).split(':')[0] || 'generic';
const privacyOf = (f: Fields) =>
  PRIVACY.get(textOf(f.availability).trim().toLowerCase()) ?? 'unknown';
const playlistSource = (f: Fields, id: string) => sourceOf(siteOf(f), `playlist/${id}`);

function sourceOfVideo(fields: Fields): string {
  const [site, id] = [siteOf(fields), textOf(fields.id).trim()];
  if (site === 'peertube') return peerTubeSource(id);
  // Here the id is only the end of the URL, which many pages share.
  const isPage = site === 'generic' || site === 'html5';
  return sourceOf(site, isPage ? `${id}-${hashOf(textOf(fields.webpage_url))}` : id);
}

function urlsOf(fields: Fields, source: string): string[] {
  const url = urlOf(fields.webpage_url);
  if (siteOf(fields) === 'peertube') return peerTubeUrls(source, url);
  if (url) return [url.href];
  return siteOf(fields) === 'youtube' ? youTubeUrls(encodeURIComponent(textOf(fields.id))) : [];
}

function isChannelId(fields: Fields, id: string): boolean {
  const owners = [fields.channel_id, fields.uploader_id, fields.playlist_channel_id];
  return owners.some((owner) => textOf(owner) === id);
}

function playlistOf(fields: Fields): VideoInfo['playlist'] {
  const id = textOf(fields.playlist_id);
  if (!id || isChannelId(fields, id) || NO_PLAYLIST.test(extractorOf(fields))) return undefined;
  return {
    source: playlistSource(fields, id),
    title: textOf(fields.playlist_title || fields.playlist) || id,
    index: numberOf(fields.playlist_index) ?? 0,
  };
}

function videoInfo(path: string, fields: Fields): VideoInfo {
  const source = sourceOfVideo(fields);
  const day = textOf(fields.upload_date || fields.release_date);
  const dateMs =
    millisecondsOf(fields.timestamp) ?? millisecondsOf(fields.release_timestamp) ?? parseDate(day);
  const video = newVideo({
    source,
    title: textOf(fields.title || fields.fulltitle),
    description: textOf(fields.description),
    dateMs,
    durationMs: millisecondsOf(fields.duration),
    privacy: privacyOf(fields),
    chapters: listOf(fields.chapters).map((chapter) => ({
      at_ms: millisecondsOf(chapter.start_time) ?? -1,
      title: textOf(chapter.title),
    })),
    oldUrls: urlsOf(fields, source),
    channel: textOf(fields.channel || fields.uploader) || undefined,
    problems: day && dateMs === undefined ? [{ code: 'bad_date', detail: day }] : [],
  });
  return {
    video,
    id: textOf(fields.id).trim(),
    base: path.replace(INFO, ''),
    extension: textOf(fields.ext),
    playlist: playlistOf(fields),
  };
}

function playlistInfo(fields: Fields): PlaylistInfo {
  const id = textOf(fields.id);
  return {
    isChannel: isChannelId(fields, id) || NO_PLAYLIST.test(extractorOf(fields)),
    collection: {
      source: playlistSource(fields, id),
      title: textOf(fields.title) || id,
      description: textOf(fields.description),
      privacy: privacyOf(fields),
      // Only `--no-clean-info-json` keeps the entries.
      videos: listOf(fields.entries).map((entry) => sourceOfVideo(entry)),
    },
  };
}

export const isInfoFile = (name: string) => INFO.test(name);

/** undefined: it has no id. */
export function infoOf(path: string, json: unknown): Info | undefined {
  const fields = fieldsOf(json);
  if (!textOf(fields.id).trim()) return undefined;
  const isList = fields._type === 'playlist' || fields._type === 'multi_video';
  return isList ? playlistInfo(fields) : videoInfo(path, fields);
}

function baseOf(path: string): string {
  if (isUnfinished(path)) {
    const whole = path.replace(/\.(part(-Frag\d+)?|crdownload)$/i, '');
    return isUnfinished(whole) ? stemOf(stemOf(whole)) : stemOf(whole);
  }
  const stem = stemOf(path);
  return CAPTION_FORMATS.test(path) ? stem.replace(/\.[\w-]{1,60}$/, '') : stem;
}

/** Names end with `[ID]` by default. That finds files that were renamed, or sorted into folders. */
function finderOf(files: SourceFile[], infos: VideoInfo[]): (info: VideoInfo) => SourceFile[] {
  const bases = new Set(infos.map((info) => info.base));
  const byBase = groupBy(files, (file) => baseOf(file.path));
  const strays = files.filter((file) => !bases.has(baseOf(file.path)));
  const byId = groupBy(strays, (file) => /\[([^[\]/]{1,200})\]$/.exec(baseOf(file.path))?.[1]);
  const sharing = groupBy(infos, (info) => info.id);
  return (info) => {
    const named = byBase.get(info.base)?.slice(0, FILES_MAX) ?? [];
    if (sharing.get(info.id)!.length > 1) return named;
    return [...named, ...(byId.get(info.id) ?? [])];
  };
}

function trackOf(file: SourceFile): Track {
  return { language: stemOf(file.path).slice(baseOf(file.path).length + 1), file };
}

function withFiles(info: VideoInfo, files: SourceFile[]): Video {
  const video = { ...info.video, problems: [...info.video.problems] };
  const media = files.filter((file) => isMedia(file.name) && !isUnfinished(file.name));
  const preferences = [
    media.filter((file) => file.path === `${info.base}.${info.extension}`),
    media.filter((file) => isVideo(file.name)),
    media,
  ];
  const best = preferences.find((list) => list.length > 0) ?? [];
  const unfinished = files.find((file) => isUnfinished(file.name));
  if (best.length === 1) {
    video.file = best[0];
  } else if (best.length > 1) {
    video.candidates = best;
    video.problems.push({ code: 'ambiguous' });
  } else {
    video.problems.push({ code: unfinished ? 'unfinished' : 'no_file', file: unfinished?.path });
  }
  const images = files.filter((file) => isImage(file.name));
  video.thumbnail = images.find((file) => extensionOf(file.name) !== 'webp') ?? images[0];
  video.captions = files.filter((file) => CAPTION_FORMATS.test(file.name)).map(trackOf);
  return video;
}

function collectionsOf(videos: VideoInfo[], lists: PlaylistInfo[]): Reading['collections'] {
  const members = new Map<string, VideoInfo[]>();
  for (const info of videos) {
    if (info.playlist) addTo(members, info.playlist.source, info);
  }
  const collections = new Map(lists.map(({ collection }) => [collection.source, collection]));
  for (const [source, infos] of members) {
    const known = collections.get(source);
    if (known?.videos.length) continue;
    infos.sort((a, b) => a.playlist!.index - b.playlist!.index);
    const { title } = infos[0].playlist!;
    const details = known ?? { source, title, description: '', privacy: 'unknown' as const };
    collections.set(source, { ...details, videos: infos.map((info) => info.video.source) });
  }
  for (const { collection, isChannel } of lists) {
    if (isChannel) collections.delete(collection.source);
  }
  return [...collections.values()];
}

export function readYtDlp(infos: Info[], files: SourceFile[]): Reading {
  const videos = infos.filter((info): info is VideoInfo => 'video' in info);
  const lists = infos.filter((info): info is PlaylistInfo => 'collection' in info);
  const find = finderOf(files, videos);
  const found = videos.map((info) => withFiles(info, find(info)));
  return {
    videos: found,
    // With equal names, yt-dlp keeps the first video's file, but writes the second one's details.
    byName: found.filter(({ file }, i) => file && !file.name.includes(videos[i].id)),
    collections: collectionsOf(videos, lists),
    problems: [],
  };
}
