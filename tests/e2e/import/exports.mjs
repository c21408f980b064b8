// Builds exports of Google Takeout, PeerTube and yt-dlp from one list of videos.
//
// A video: { id, title, description, date, privacy, seconds, chapters, captions, thumbnail }.
// `bytes` or `path` replaces its MP4 file. A playlist: { title, description, privacy, videos }.
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';

/** PeerTube's export has them. No request may contain one. */
export const SECRETS = ['stream-key-5f1c9a70', 'video-password-83be21'];

const CHANNEL_ID = 'UCweirTestChannel0000000';
const PEERTUBE = 'https://tube.example.org';
const PRIVACIES = ['public', 'public', 'unlisted', 'private', 'internal', 'password'];

export function sampleVideos(count) {
  return Array.from({ length: count }, (_, i) => ({
    id: `vid${String(i).padStart(8, '0')}`,
    title: `Übung ${i + 1}: "canoes", oars & ribs`,
    description: `Part ${i + 1}, with "quotes"; and commas.\n\n0:00 Welcome\n0:01 The ribs`,
    date: new Date(Date.UTC(2015, 0, 1 + i, 18, 30)).toISOString(),
    privacy: PRIVACIES[i % PRIVACIES.length],
    seconds: 2,
    chapters: [
      { at_ms: 0, title: 'Welcome' },
      { at_ms: 1000, title: 'The ribs' },
    ],
    captions: { en: `WEBVTT\n\n00:00.000 --> 00:01.500\nThis is part ${i + 1}.\n` },
    thumbnail: true,
  }));
}

const made = new Map();

/** ffmpeg runs once for each set of arguments. */
export function media(extension, args) {
  const key = `${extension} ${args}`;
  if (made.has(key)) return made.get(key);
  const dir = fs.mkdtempSync(join(tmpdir(), 'weir-export-'));
  try {
    const path = join(dir, `made.${extension}`);
    execFileSync('ffmpeg', ['-v', 'error', '-nostdin', '-f', 'lavfi', ...args.split(' '), path]);
    made.set(key, fs.readFileSync(path));
  } finally {
    fs.rmSync(dir, { recursive: true });
  }
  return made.get(key);
}

const picture = (extension) => media(extension, '-i color=orange:s=320x180 -frames:v 1');

/** A last box with the id makes each file different. */
function contentOf({ id, seconds = 2, bytes, path }) {
  if (path) return { path };
  if (bytes) return bytes;
  const codec = '-c:v libx264 -preset ultrafast -g 5 -pix_fmt yuv420p';
  const box = Buffer.from(`....free${id}`);
  box.writeUInt32BE(box.length);
  return Buffer.concat([media('mp4', `-i testsrc=s=160x90:r=5 -t ${seconds} ${codec}`), box]);
}

/** `files` has pairs of a path and its content, or `{ path }` of a file to link. */
function writeFolder(dir, files) {
  for (const [name, content] of files) {
    const path = join(dir, name);
    fs.mkdirSync(dirname(path), { recursive: true });
    if (content.path) fs.symlinkSync(resolve(content.path), path);
    else fs.writeFileSync(path, content);
  }
  return dir;
}

export function writeZip(path, files, flags = []) {
  const folder = `${resolve(path)}.files`;
  fs.mkdirSync(folder, { recursive: true });
  fs.rmSync(path, { force: true });
  try {
    const cwd = writeFolder(folder, files);
    execFileSync('zip', ['-q', '-r', '-1', ...flags, resolve(path), '.'], { cwd });
  } finally {
    fs.rmSync(folder, { recursive: true });
  }
  return path;
}

function uuidOf(id) {
  const hex = createHash('md5').update(id).digest('hex');
  return hex.replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
}

const playlistId = (title) => `PL${createHash('md5').update(title).digest('hex')}`;

export function sourceOf(kind, { id }) {
  return kind === 'peertube' ? `peertube:${uuidOf(id)}` : `youtube:${id}`;
}

const TAKEOUT = {
  en: {
    folders: ['YouTube and YouTube Music', 'videos', 'video metadata', 'playlists'],
    videos:
      'Video ID,Approx Duration (ms),Video Audio Language,Video Category,' +
      'Video Description (Original),Channel ID,Video Title (Original),Privacy,Video State,' +
      'Video Create Timestamp,Video Publish Timestamp',
    playlists:
      'Playlist ID,Playlist Description (Original),Playlist Title (Original),' +
      'Playlist Title (Original) Language,Playlist Visibility',
    members: 'Video ID,Playlist Video Creation Timestamp',
    privacy: { public: 'Public', unlisted: 'Unlisted', private: 'Private' },
  },
  de: {
    folders: ['YouTube und YouTube Music', 'Videos', 'Video-Metadaten', 'Playlists'],
    videos:
      'Video-ID,Ungefähre Dauer (ms),Audiosprache des Videos,Videokategorie,' +
      'Videobeschreibung (Original),Kanal-ID,Videotitel (Original),Datenschutz,Videostatus,' +
      'Zeitstempel bei Videoerstellung,Zeitstempel bei Videoveröffentlichung',
    playlists:
      'Playlist-ID,Playlist-Beschreibung (Original),Playlist-Titel (Original),' +
      'Sprache des Playlist-Titels (Original),Sichtbarkeit der Playlist',
    members: 'Video-ID,Zeitstempel bei Erstellung des Playlist-Videos',
    privacy: { public: 'Öffentlich', unlisted: 'Nicht gelistet', private: 'Privat' },
  },
};

export function csv(header, rows) {
  const quoted = (cell) => (/[",\n]/.test(cell) ? `"${cell.replaceAll('"', '""')}"` : cell);
  const lines = rows.map((row) => row.map((cell) => quoted(String(cell))).join(','));
  return `${[header, ...lines].join('\n')}\n\n`;
}

/** Replaces, cuts and numbers as Takeout does. `taken` has the names that its folder has. */
export function takeoutName(title, extension, taken) {
  const stem = [...title.replace(/[/\\:*?"<>|'&]/g, '_')].slice(0, 47).join('');
  let name = `${stem}.${extension}`;
  for (let n = 1; taken.has(name); n++) name = `${stem}(${n}).${extension}`;
  taken.add(name);
  return name;
}

/** Pairs of a path and its content. The videos come first, in their order. */
export function takeoutFiles({ videos, playlists = [], language = 'en' }) {
  const words = TAKEOUT[language];
  const [product, videoWord, metadata, playlistWord] = words.folders;
  const root = `Takeout/${product}`;
  const privacyOf = ({ privacy = 'public' }) => words.privacy[privacy] ?? words.privacy.private;
  const rowOf = (video) => {
    const date = new Date(video.date).toISOString().replace('.000Z', '+00:00');
    const { id, seconds = 2, description = '', title } = video;
    const start = [id, seconds * 1000, 'en', 'People', description, CHANNEL_ID, title];
    return [...start, privacyOf(video), 'Processed', date, video.privacy === 'private' ? '' : date];
  };
  const listOf = (p) => [playlistId(p.title), p.description ?? '', p.title, '', privacyOf(p)];
  const taken = new Set();
  return [
    ...videos.map((v) => [
      `${root}/${videoWord}/${takeoutName(v.title, 'mp4', taken)}`,
      contentOf(v),
    ]),
    [`${root}/${metadata}/${videoWord}.csv`, csv(words.videos, videos.map(rowOf))],
    [`${root}/${playlistWord}/${playlistWord}.csv`, csv(words.playlists, playlists.map(listOf))],
    ...playlists.map((playlist) => [
      `${root}/${playlistWord}/${takeoutName(`${playlist.title}-${videoWord}`, 'csv', taken)}`,
      csv(
        words.members,
        playlist.videos.map((id) => [id, '2021-06-01T13:59:27+00:00']),
      ),
    ]),
  ];
}

/** Returns the ZIP files. The last has the tables. */
export function takeout(dir, { parts = 1, store = false, ...contents }) {
  const files = takeoutFiles(contents);
  const count = contents.videos.length;
  const partOf = (i) => (i < count ? i % parts : parts - 1);
  return Array.from({ length: parts }, (_, part) => {
    const name = `takeout-20260101T000000Z-1-${String(part + 1).padStart(3, '0')}.zip`;
    const own = files.filter((_, i) => partOf(i) === part);
    return writeZip(join(dir, name), own, store ? ['-0'] : []);
  });
}

const PEERTUBE_PRIVACY = { public: 1, unlisted: 2, private: 3, internal: 4, password: 5 };
const peerTubeUrl = (id) => `${PEERTUBE}/videos/watch/${uuidOf(id)}`;

function peerTubeVideo(video, withFiles, files) {
  const uuid = uuidOf(video.id);
  const add = (path, content) => {
    files.push([`files/videos/${path}`, content]);
    return `../files/videos/${path}`;
  };
  const captions = Object.entries(video.captions ?? {});
  return {
    uuid,
    name: video.title,
    description: video.description ?? null,
    publishedAt: '2025-05-05T05:05:05.000Z',
    originallyPublishedAt: video.date,
    privacy: PEERTUBE_PRIVACY[video.privacy],
    passwords: video.privacy === 'password' ? [SECRETS[1]] : [],
    duration: video.seconds ?? 2,
    isLive: false,
    url: peerTubeUrl(video.id),
    channel: { name: video.channel ?? 'canoes' },
    chapters: (video.chapters ?? []).map(({ at_ms, title }) => ({ timecode: at_ms / 1000, title })),
    archiveFiles: {
      videoFile: withFiles ? add(`video-files/${uuid}.mp4`, contentOf(video)) : null,
      thumbnail: video.thumbnail ? add(`thumbnails/${uuid}.jpg`, picture('jpg')) : null,
      captions: Object.fromEntries(
        captions.map(([tag, text]) => [tag, add(`captions/${uuid}-${tag}.vtt`, text)]),
      ),
    },
  };
}

/** It has one more video than `videos`: a live stream, which has a key and no file. */
export function peertubeFiles({ videos, playlists = [], withFiles = true }) {
  const files = [];
  const stream = { id: 'live', title: 'Live', date: '2025-01-01T00:00:00Z', privacy: 'public' };
  const live = { ...peerTubeVideo(stream, false, files), isLive: true };
  const all = videos.map((video) => peerTubeVideo(video, withFiles, files));
  all.push({ ...live, live: { streamKey: SECRETS[0] } });
  const videoPlaylists = playlists.map(({ title, description, privacy = 'public', videos }) => ({
    uuid: uuidOf(title),
    displayName: title,
    description,
    privacy: PEERTUBE_PRIVACY[privacy],
    type: 1,
    elements: videos.map((id) => ({ videoUrl: peerTubeUrl(id) })),
  }));
  return [
    ['peertube/videos.json', JSON.stringify({ videos: all }, null, 2)],
    ['peertube/video-playlists.json', JSON.stringify({ videoPlaylists }, null, 2)],
    ...files,
  ];
}

export function peertube(dir, contents) {
  return writeZip(join(dir, 'peertube-export.zip'), peertubeFiles(contents));
}

const ytdlpName = (title, id) => `${title.replace(/["/:?]/g, '＿').slice(0, 60)} [${id}]`;

function ytdlpVideo(video, playlist) {
  const { id, title, description, seconds = 2, privacy } = video;
  const info = {
    id,
    title,
    description,
    ext: 'mp4',
    duration: seconds,
    timestamp: Date.parse(video.date) / 1000,
    availability: ['public', 'unlisted'].includes(privacy) ? privacy : 'private',
    chapters: video.chapters?.map(({ at_ms, title }) => ({ start_time: at_ms / 1000, title })),
    channel: 'Canoes',
    channel_id: CHANNEL_ID,
    webpage_url: `https://www.youtube.com/watch?v=${id}`,
    extractor: 'youtube',
    playlist_id: playlist ? playlistId(playlist.title) : CHANNEL_ID,
    playlist_title: playlist?.title ?? 'Canoes - Videos',
    playlist_index: playlist ? playlist.videos.indexOf(id) + 1 : 1,
    _type: 'video',
  };
  const base = `${playlist ? playlistId(playlist.title) : 'Videos'}/${ytdlpName(title, id)}`;
  return [
    [`${base}.info.json`, JSON.stringify(info)],
    [`${base}.mp4`, contentOf(video)],
    ...(video.thumbnail ? [[`${base}.webp`, picture('webp')]] : []),
    ...Object.entries(video.captions ?? {}).map(([tag, text]) => [`${base}.${tag}.vtt`, text]),
  ];
}

/** Each playlist has a folder, so a video can be there several times. */
export function ytdlpFiles({ videos, playlists = [] }) {
  const copies = videos.flatMap((video) => {
    const own = playlists.filter((playlist) => playlist.videos.includes(video.id));
    return (own.length > 0 ? own : [undefined]).flatMap((playlist) => ytdlpVideo(video, playlist));
  });
  const lists = playlists.map(({ title, description, privacy: availability = 'public' }) => {
    const id = playlistId(title);
    const info = { id, title, description, availability, extractor: 'youtube:tab' };
    return [
      `${id}/${ytdlpName(title, id)}.info.json`,
      JSON.stringify({ ...info, _type: 'playlist' }),
    ];
  });
  return [...copies, ...lists, ['Videos/Interrupted [unfinished0].mp4.part', 'half']];
}

export function ytdlp(dir, contents) {
  return writeFolder(join(dir, 'yt-dlp'), ytdlpFiles(contents));
}

/** Changes a byte in the middle of the entry whose name ends with `nameEnd`. */
export function damage(zipPath, nameEnd) {
  const zip = fs.readFileSync(zipPath);
  const signature = Buffer.from('PK\x03\x04', 'latin1');
  for (let at = zip.indexOf(signature); at >= 0; at = zip.indexOf(signature, at + 4)) {
    const afterName = at + 30 + zip.readUInt16LE(at + 26);
    if (!zip.toString('utf8', at + 30, afterName).endsWith(nameEnd)) continue;
    zip[afterName + zip.readUInt16LE(at + 28) + (zip.readUInt32LE(at + 18) >> 1)] ^= 0x55;
    fs.writeFileSync(zipPath, zip);
    return;
  }
  throw new Error(`${zipPath} has no entry whose name ends with ${nameEnd}`);
}
