// Reads what the pure readers need: the list of files, the CSV and JSON files, and some durations.
import { joined } from './archive';
import { checkDurations } from './durations';
import { readDuration } from './files/duration';
import { readHeadHash } from './files/head';
import { listFiles, type Listing } from './files/listing';
import { extensionOf, isMedia, isUnfinished, isVideo } from './files/names';
import { faultOf, ReadError } from './files/pieces';
import { countOf, readText } from './files/text';
import { LIMITS } from './limits';
import { isPeerTubeFile, peerTubeDocument, readPeerTube, type PeerTubeDocument } from './peertube';
import { parseSheet, type Sheet } from './takeout/sheet';
import { readTakeout, type TakeoutReading } from './takeout/videos';
import type { Archive, Choices, Kind, Problem, Reading, SourceFile, Video } from './types';
import { newVideo, sourceOfFile } from './video';
import { infoOf, isInfoFile, readYtDlp, type Info } from './ytdlp';

export interface OpenOptions {
  signal?: AbortSignal;
  /** It counts files. It starts again if parts of the videos must be read. */
  onProgress?(done: number, total: number): void;
}

/** Only `readExport` looks inside. */
export interface Opened extends Listing {
  media: SourceFile[];
  sheets: Sheet[];
  sheetBytes: number;
  documents: PeerTubeDocument[];
  infos: Info[];
  /** So many more cells and JSON values may stay in memory. */
  room: number;
  /** How far each file was searched for its duration. */
  measured: Map<SourceFile, number>;
}

/** A duration before this position is cheap in any file. */
const NEAR_BYTES = 1 << 20;

const isSheet = (name: string) => ['csv', 'tsv'].includes(extensionOf(name));
const isDescribing = (name: string) => isPeerTubeFile(name) || isInfoFile(name);
const isOfTakeout = ({ path, archive = '' }: SourceFile) =>
  /(^|\/)Takeout( \d+)?\//.test(path) || /^takeout-/i.test(archive);

async function addSheet(opened: Opened, file: SourceFile): Promise<void> {
  if (file.size <= LIMITS.textBytes) opened.sheetBytes += file.size;
  if (opened.sheetBytes > LIMITS.allTextBytes) throw new ReadError('too_large', file.path);
  const sheet = parseSheet(file, await readText(file), opened.room);
  if (!sheet) return;
  opened.sheets.push(sheet);
  opened.room -= sheet.size;
}

async function addJson(opened: Opened, file: SourceFile): Promise<void> {
  const text = await readText(file);
  const size = countOf(text, ',[{');
  if (size > opened.room) throw new ReadError('too_large', file.path);
  const json: unknown = JSON.parse(text);
  if (isInfoFile(file.name)) {
    const info = infoOf(file.path, json);
    if (!info) throw new ReadError('damaged', file.path);
    opened.infos.push(info);
    return;
  }
  const document = peerTubeDocument(file.path, json);
  if (!document) throw new ReadError('damaged', file.path);
  opened.documents.push(document);
  opened.room -= size;
}

async function forEachFile(
  files: SourceFile[],
  { signal, onProgress }: OpenOptions,
  read: (file: SourceFile) => Promise<void>,
): Promise<void> {
  for (const [done, file] of files.entries()) {
    signal?.throwIfAborted();
    onProgress?.(done, files.length);
    await read(file);
  }
  signal?.throwIfAborted();
}

type Reaches = Map<SourceFile, number>;

/** Returns whether it has read anything. */
async function measure(opened: Opened, reaches: Reaches, options: OpenOptions): Promise<boolean> {
  const isDue = (file: SourceFile) =>
    file.durationMs === undefined && reaches.get(file)! > (opened.measured.get(file) ?? 0);
  const files = [...reaches.keys()].filter(isDue);
  await forEachFile(files, options, async (file) => {
    file.durationMs = await readDuration(file, reaches.get(file)!, options.signal);
    if (!options.signal?.aborted) opened.measured.set(file, reaches.get(file)!);
  });
  return files.length > 0;
}

/** An entry may have to be inflated to its end, so only the smallest ones are searched in full. */
function cheapReaches(videos: Video[]): Reaches {
  const files = videos.flatMap(({ file, durationMs }) => (file && durationMs ? file : []));
  const reaches: Reaches = new Map();
  let bytes = 0;
  for (const file of files.sort((a, b) => a.size - b.size)) {
    if (file.archive) bytes += file.size;
    reaches.set(file, file.archive && bytes > LIMITS.measuredBytes ? NEAR_BYTES : Infinity);
  }
  return reaches;
}

async function takeoutOf(
  opened: Opened,
  media: SourceFile[],
  choices: Choices,
  options: OpenOptions,
): Promise<TakeoutReading> {
  const reading = readTakeout(opened.sheets, media, choices);
  const reaches = new Map(reading.inDoubt.map((file) => [file, Infinity]));
  const hasNews = await measure(opened, reaches, options);
  return hasNews ? readTakeout(opened.sheets, media, choices) : reading;
}

async function checkNames(opened: Opened, readings: Reading[], options: OpenOptions) {
  const videos = readings.flatMap((reading) => reading.videos);
  const claimed = new Set(videos.flatMap(({ file, candidates }) => [file, ...candidates]));
  const hasStrays = opened.media.some((file) => isVideo(file.name) && !claimed.has(file));
  for (const { byName = [] } of readings) {
    await measure(opened, cheapReaches(byName), options);
    checkDurations(byName, hasStrays || opened.problems.length > 0);
  }
}

async function addHeadHashes(files: SourceFile[], options: OpenOptions): Promise<void> {
  const due = files.filter((file) => file.headHash === undefined);
  await forEachFile(due, options, async (file) => {
    file.headHash = await readHeadHash(file);
  });
}

/** Bad input becomes problems. It throws only the reason of the signal. */
export async function openExport(chosen: File[], options: OpenOptions = {}): Promise<Opened> {
  const { files, problems } = await listFiles(chosen, options.signal);
  const opened: Opened = {
    files,
    problems,
    media: files.filter(({ name }) => isMedia(name) && !isUnfinished(name)),
    sheets: [],
    sheetBytes: 0,
    documents: [],
    infos: [],
    room: LIMITS.values,
    measured: new Map(),
  };
  const texts = files.filter(({ name }) => isSheet(name) || isDescribing(name));
  await forEachFile(texts, options, (file) =>
    (isSheet(file.name) ? addSheet : addJson)(opened, file).catch((error) => {
      problems.push({
        code: error instanceof RangeError ? 'too_large' : faultOf(error),
        file: file.path,
      });
    }),
  );
  // The slow part of the first reading happens here, where it has progress and can be stopped.
  await readExport(opened, {}, options);
  return opened;
}

async function readPlainFiles(media: SourceFile[], options: OpenOptions): Promise<Reading> {
  await addHeadHashes(media, options);
  const videos = media.map((file) => newVideo({ source: sourceOfFile(file), file }));
  return { videos, collections: [], problems: [] };
}

function unfinishedFiles(opened: Opened, archive: Pick<Archive, 'videos'>): Problem[] {
  const named = new Set(archive.videos.flatMap((video) => video.problems.map((p) => p.file)));
  return opened.files
    .filter(({ name, path }) => isUnfinished(name) && !named.has(path) && !/-Frag\d+/.test(name))
    .map(({ path }) => ({ code: 'unfinished', file: path }));
}

export async function readExport(
  opened: Opened,
  choices: Choices = {},
  options: OpenOptions = {},
): Promise<Archive> {
  const { files, media, documents, infos } = opened;
  const peertube = readPeerTube(documents, files);
  const ytdlp = readYtDlp(infos, files);
  const taken = new Set([...peertube.videos, ...ytdlp.videos].map((video) => video.file));
  const free = media.filter((file) => !taken.has(file));
  const takeout = await takeoutOf(opened, free, choices, options);

  const kinds: Kind[] = [];
  if (takeout.tables.length > 0 || free.some(isOfTakeout)) kinds.push('takeout');
  if (documents.length > 0) kinds.push('peertube');
  if (infos.length > 0) kinds.push('ytdlp');
  const readings = [takeout, peertube, ytdlp];
  await checkNames(opened, readings, options);
  // Videos whose details are only missing would get other sources now, and arrive twice later.
  const isPlain = kinds.length === 0 && !files.some(({ name }) => isDescribing(name));
  if (isPlain) readings.push(await readPlainFiles(media, options));

  const archive = joined(readings, media, choices);
  await addHeadHashes(archive.looseFiles, options);
  const problems = [...opened.problems, ...archive.problems, ...unfinishedFiles(opened, archive)];
  if (kinds.includes('takeout') && takeout.tables.length === 0) problems.push({ code: 'no_table' });
  if (archive.videos.length === 0 && problems.length === 0)
    problems.push({ code: 'nothing_found' });
  return { ...archive, kinds, tables: takeout.tables, problems };
}
