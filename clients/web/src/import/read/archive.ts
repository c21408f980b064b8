// Joins the results of the readers, and applies the owner's pairs and a node's limits.
import { LIMITS, SITE_LIMITS } from './limits';
import type { Archive, Choices, Collection, Privacy, Problem, ProblemCode } from './types';
import type { Reading, SourceFile, Video } from './types';
import { groupBy } from './values';
import { cleanLine, cleanLines, fitted, shortened } from './video';

const STRICTEST_FIRST: Privacy[] = ['private', 'users', 'unlisted', 'public'];
const ABOUT_THE_FILE: ProblemCode[] = [
  'no_file',
  'ambiguous',
  'other_duration',
  'unverified',
  'unfinished',
  'live',
];

/** Two exports can disagree, and the older one may be the one that says public. */
export function strictest(privacies: Privacy[]): Privacy {
  return STRICTEST_FIRST.find((privacy) => privacies.includes(privacy)) ?? 'unknown';
}

/** One video can be in several playlists' folders, or in Takeout and in a folder from yt-dlp. */
function merged(copies: Video[]): Video {
  const main = copies.find(({ file }) => file && !file.fault) ?? copies[0];
  const firstWith = (has: (copy: Video) => unknown) => [main, ...copies].find(has) ?? main;
  return {
    ...main,
    privacy: strictest(copies.map((copy) => copy.privacy)),
    description: firstWith((copy) => copy.description).description,
    dateMs: firstWith((copy) => copy.dateMs !== undefined).dateMs,
    chapters: firstWith((copy) => copy.chapters.length).chapters,
    thumbnail: firstWith((copy) => copy.thumbnail).thumbnail,
    captions: firstWith((copy) => copy.captions.length).captions,
  };
}

/** No file serves two videos: the owner's choice takes it from the other one. */
function withPairs(videos: Video[], media: SourceFile[], pairs: Choices['pairs'] = {}): Video[] {
  const byId = new Map(media.map((file) => [file.id, file]));
  const wanted = videos.map(({ source, file }) =>
    pairs[source] === undefined ? file : byId.get(pairs[source] ?? ''),
  );
  const claims = groupBy([...videos.keys()], (i) => wanted[i]);
  const winners = new Map<SourceFile | undefined, number>();
  for (const [file, all] of claims) {
    const chosen = all.filter((i) => pairs[videos[i].source]);
    const rivals = chosen.length > 0 ? chosen : all;
    if (rivals.length === 1) winners.set(file, rivals[0]);
  }
  return videos.map((video, i) => {
    const file = winners.get(wanted[i]) === i ? wanted[i] : undefined;
    if (file === video.file) return video;
    const problems = video.problems.filter(({ code }) => !ABOUT_THE_FILE.includes(code));
    if (file) return { ...video, file, problems };
    if (!wanted[i] || winners.has(wanted[i])) {
      return { ...video, file, problems: [...problems, { code: 'no_file' }] };
    }
    const candidates = [wanted[i]];
    return { ...video, file, candidates, problems: [...problems, { code: 'ambiguous' }] };
  });
}

function collectionsOf(readings: Reading[], videos: Video[], problems: Problem[]): Collection[] {
  const known = new Set(videos.map((video) => video.source));
  const all = readings.flatMap((reading) => reading.collections);
  const collections: Collection[] = [];
  for (const [source, copies] of groupBy(all, (collection) => collection.source)) {
    const listed = [...new Set(copies.flatMap((copy) => copy.videos))];
    const own = listed.filter((video) => known.has(video));
    if (own.length === 0) continue;
    const title = cleanLine(copies[0].title) || source;
    const description = cleanLines(copies[0].description);
    const collection = {
      source,
      title: shortened(title, SITE_LIMITS.title),
      description: shortened(description, SITE_LIMITS.description),
      privacy: strictest(copies.map((copy) => copy.privacy)),
      videos: own.slice(0, SITE_LIMITS.collectionVideos),
      foreign: listed.length - own.length,
    };
    const isWhole =
      collection.title === title &&
      collection.description === description &&
      collection.videos.length === own.length;
    if (!isWhole)
      problems.push({ code: 'shortened', file: collection.title, detail: 'collection' });
    if (collection.foreign > 0) {
      const detail = String(collection.foreign);
      problems.push({ code: 'foreign_videos', file: collection.title, detail });
    }
    collections.push(collection);
  }
  return collections;
}

export function joined(
  readings: Reading[],
  media: SourceFile[],
  choices: Choices,
): Omit<Archive, 'kinds' | 'tables'> {
  const all = readings.flatMap((reading) => reading.videos);
  const unique = [...groupBy(all, (video) => video.source).values()].map(merged);
  const paired = withPairs(unique, media, choices.pairs);

  const mains = new Set(unique.map((video) => video.file));
  const copies = all.map((video) => video.file).filter((file) => !mains.has(file));
  const used = new Set([...copies, ...paired.map((video) => video.file)]);
  const offered = (video: Video) =>
    video.candidates.filter((f) => f === video.file || !used.has(f)).slice(0, LIMITS.candidates);
  const videos = paired
    .map((video) => fitted({ ...video, candidates: offered(video) }))
    .sort((a, b) => (a.dateMs ?? Number.MAX_VALUE) - (b.dateMs ?? Number.MAX_VALUE));

  const problems = readings.flatMap((reading) => reading.problems);
  const loose = media.filter((file) => !used.has(file));
  for (const { fault, path } of loose) {
    if (fault) problems.push({ code: fault, file: path });
  }
  const collections = collectionsOf(readings, videos, problems);
  return { videos, collections, looseFiles: loose.filter((file) => !file.fault), problems };
}
