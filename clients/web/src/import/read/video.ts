// Makes videos and their sources, and fits their details to what a node accepts.
import { isCaptions, isImage, stemOf } from './files/names';
import { LIMITS, SITE_LIMITS } from './limits';
import type { Chapter, Problem, SourceFile, Track, Video } from './types';

/** FNV-1a with 64 bits. Sources are stored, so the result must never change. */
export function hashOf(text: string): string {
  let hash = 0xcbf29ce484222325n;
  for (const byte of new TextEncoder().encode(text)) {
    hash = BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100000001b3n);
  }
  return hash.toString(16).padStart(16, '0');
}

export function sourceOf(site: string, id: string): string {
  const source = `${site}:${id}`;
  const fits = source.length <= SITE_LIMITS.sourceBytes && /^[!-~]+$/.test(source);
  return fits ? source : `${site.replace(/\W/g, '').slice(0, 40)}:${hashOf(source)}`;
}

export function youTubeUrls(id: string): string[] {
  return [`https://www.youtube.com/watch?v=${id}`];
}

export function newVideo(fields: Partial<Video> & { source: string }): Video {
  return {
    title: '',
    description: '',
    privacy: 'unknown',
    chapters: [],
    oldUrls: [],
    candidates: [],
    captions: [],
    problems: [],
    ...fields,
  };
}

/** It depends neither on the file's folder, nor on the other chosen files. */
export function sourceOfFile({ name, size, headHash }: SourceFile): string {
  return sourceOf('file', hashOf(`${name}:${size}:${headHash}`));
}

export function videoOfFile(file: SourceFile): Video {
  return fitted(newVideo({ source: sourceOfFile(file), title: stemOf(file.name), file }));
}

const SURROGATES = /\p{Surrogate}/gu;

export function cleanLine(text: string): string {
  return text
    .replace(/\p{Cc}+/gu, ' ')
    .replace(SURROGATES, '\uFFFD')
    .trim();
}

export function cleanLines(text: string): string {
  return text
    .replace(/\r\n?|[\v\f\x85]/g, '\n')
    .replace(/[^\P{Cc}\n\t]/gu, '')
    .replace(SURROGATES, '\uFFFD')
    .trim();
}

/** Returns `text` itself if it fits. */
export function shortened(text: string, most: number): string {
  const points = Array.from(text.slice(0, 2 * most + 1));
  if (points.length <= most) return text;
  return `${points.slice(0, most - 1).join('')}…`;
}

function fittedChapters(video: Video, note: (detail: string) => void): Chapter[] {
  const end = video.durationMs || Infinity;
  const all = video.chapters
    .filter(({ at_ms }) => at_ms >= 0 && at_ms <= end)
    .sort((a, b) => a.at_ms - b.at_ms)
    .filter(({ at_ms }, i, sorted) => i === 0 || sorted[i - 1].at_ms !== at_ms)
    .map(({ at_ms, title }) => ({ at_ms, title: cleanLine(title) }));
  const kept = all
    .slice(0, SITE_LIMITS.chapters)
    .map(({ at_ms, title }) => ({ at_ms, title: shortened(title, SITE_LIMITS.title) }));
  if (all.some(({ title }, i) => title !== kept[i]?.title)) note('chapters');
  return kept;
}

const isUsable = (file: SourceFile) =>
  !file.fault && file.size > 0 && file.size <= LIMITS.sideFileBytes;

/** Without the name of a track that YouTube adds, as in `en-orig` or `en-nP7-2PuUl7o`. */
function languageTag(given: string): string | undefined {
  const tag = given.replace(/_/g, '-').replace(/-orig$/, '');
  const known = /^[a-z]{2,3}(-[A-Z][a-z]{3})?(-([A-Z]{2}|[a-z]{2}|\d{3}))?(?=-|$)/.exec(tag)?.[0];
  return known !== undefined && known.length <= 11 ? known : undefined;
}

function fittedCaptions(tracks: Track[], problems: Problem[]): Track[] {
  const kept = new Map<string, Track>();
  const lost = new Map<string, SourceFile>();
  for (const track of [...tracks].sort((a, b) => a.language.length - b.language.length)) {
    const { file } = track;
    const language = languageTag(track.language);
    const key = (language ?? track.language).toLowerCase();
    if (!language || !isCaptions(file.name) || !isUsable(file)) lost.set(key, file);
    else if (!kept.has(key)) kept.set(key, { language, file });
  }
  for (const [key, file] of lost) {
    if (!kept.has(key)) problems.push({ code: 'no_captions', file: file.path });
  }
  return [...kept.values()];
}

function isAcceptedDate(ms: number): boolean {
  return ms >= SITE_LIMITS.firstDateMs && ms <= Date.now() + SITE_LIMITS.futureMs;
}

/** Whatever is changed or left out gets a problem. */
export function fitted(given: Video): Video {
  const video = { ...given, problems: [...given.problems] };
  const { problems, dateMs, file, thumbnail } = video;
  const note = (detail: string) => problems.push({ code: 'shortened', detail });

  const title = cleanLine(given.title) || cleanLine(stemOf(file?.name ?? '')) || given.source;
  video.title = shortened(title, SITE_LIMITS.title);
  if (video.title !== title) note('title');
  const description = cleanLines(given.description);
  video.description = shortened(description, SITE_LIMITS.description);
  if (video.description !== description) note('description');
  video.chapters = fittedChapters(given, note);

  const captions = fittedCaptions(given.captions, problems);
  video.captions = captions.slice(0, SITE_LIMITS.captions);
  if (video.captions.length < captions.length) note('captions');

  if (dateMs !== undefined && !isAcceptedDate(dateMs)) {
    problems.push({ code: 'bad_date', detail: new Date(dateMs).toJSON() ?? String(dateMs) });
    video.dateMs = undefined;
  }
  if (thumbnail && !(isImage(thumbnail.name) && isUsable(thumbnail))) {
    problems.push({ code: 'no_thumbnail', file: thumbnail.path });
    video.thumbnail = undefined;
  }
  if (file?.fault) {
    problems.push({ code: file.fault, file: file.path });
    video.file = undefined;
  }
  return video;
}
