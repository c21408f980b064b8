// Reads what the pure readers need: the list of files, the CSV and JSON files, and some durations.
import { joined } from './archive';
import { readDuration } from './files/duration';
import { listFiles, type Listing } from './files/listing';
import { extensionOf, isMedia, isUnfinished } from './files/names';
import { faultOf, ReadError } from './files/pieces';
import { readText } from './files/text';
import { LIMITS } from './limits';
import { isPeerTubeFile, peerTubeDocument, readPeerTube, type PeerTubeDocument } from './peertube';
import { parseSheet, type Sheet } from './takeout/sheet';
import { readTakeout, type TakeoutReading } from './takeout/videos';
import type { Archive, Choices, Kind, Problem, Reading, SourceFile } from './types';
import { groupBy } from './values';
import { newVideo, videoOfFile } from './video';
import { infoOf, isInfoFile, readYtDlp, type Info } from './ytdlp';

export interface OpenOptions {
  signal?: AbortSignal;
  /** It counts files. It starts again if durations must be read. */
  onProgress?(done: number, total: number): void;
}

/** Only `readExport` looks inside. */
export interface Opened extends Listing {
  media: SourceFile[];
  sheets: Sheet[];
  sheetBytes: number;
  documents: PeerTubeDocument[];
  infos: Info[];
  /** Files whose durations were read, with or without success. */
  measured: Set<SourceFile>;
}

const isSheet = (name: string) => ['csv', 'tsv'].includes(extensionOf(name));
const isDescribing = (name: string) => isPeerTubeFile(name) || isInfoFile(name);
const isOfTakeout = ({ path, archive = '' }: SourceFile) =>
  /(^|\/)Takeout( \d+)?\//.test(path) || /^takeout-/i.test(archive);

async function addSheet(opened: Opened, file: SourceFile): Promise<void> {
  if (file.size <= LIMITS.textBytes) opened.sheetBytes += file.size;
  if (opened.sheetBytes > LIMITS.allTextBytes) throw new ReadError('too_large', file.path);
  const sheet = parseSheet(file, await readText(file));
  if (sheet) opened.sheets.push(sheet);
}

async function addJson(opened: Opened, file: SourceFile): Promise<void> {
  const json: unknown = JSON.parse(await readText(file));
  if (isInfoFile(file.name)) {
    const info = infoOf(file.path, json);
    if (!info) throw new ReadError('damaged', file.path);
    opened.infos.push(info);
    return;
  }
  const document = peerTubeDocument(file.path, json);
  if (!document) throw new ReadError('damaged', file.path);
  opened.documents.push(document);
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

/** A compressed video may have to be read to its end, so only those in doubt are measured. */
async function takeoutOf(
  opened: Opened,
  media: SourceFile[],
  choices: Choices,
  options: OpenOptions,
): Promise<TakeoutReading> {
  const reading = readTakeout(opened.sheets, media, choices);
  const files = reading.inDoubt.filter((file) => !opened.measured.has(file));
  if (files.length === 0) return reading;
  await forEachFile(files, options, async (file) => {
    file.durationMs = await readDuration(file, options.signal);
    if (!options.signal?.aborted) opened.measured.add(file);
  });
  return readTakeout(opened.sheets, media, choices);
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
    measured: new Set(),
  };
  const texts = files.filter(({ name }) => isSheet(name) || isDescribing(name));
  await forEachFile(texts, options, (file) =>
    (isSheet(file.name) ? addSheet : addJson)(opened, file).catch((error) => {
      problems.push({ code: faultOf(error), file: file.path });
    }),
  );
  // The slow part of the first reading happens here, where it has progress and can be stopped.
  if (opened.sheets.length > 0) await readExport(opened, {}, options);
  return opened;
}

/** Cameras give the files of each card the same names, and split them at the same size. */
function readPlainFiles(media: SourceFile[]): Reading {
  const groups = [...groupBy(media, (file) => `${file.name}:${file.size}`).values()];
  const videos = groups.flatMap(videosOfNamesakes);
  return { videos, collections: [], problems: [] };
}

function videosOfNamesakes(files: SourceFile[]): Reading['videos'] {
  return files.map((file) => {
    const { source } = videoOfFile(file, files.length > 1 ? file.path : file.name);
    return newVideo({ source, file });
  });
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
  // Videos whose details are only missing would get other sources now, and arrive twice later.
  const isPlain = kinds.length === 0 && !files.some(({ name }) => isDescribing(name));
  if (isPlain) readings.push(readPlainFiles(media));

  const archive = joined(readings, media, choices);
  const problems = [...opened.problems, ...archive.problems, ...unfinishedFiles(opened, archive)];
  if (kinds.includes('takeout') && takeout.tables.length === 0) problems.push({ code: 'no_table' });
  if (archive.videos.length === 0 && problems.length === 0)
    problems.push({ code: 'nothing_found' });
  return { ...archive, kinds, tables: takeout.tables, problems };
}
