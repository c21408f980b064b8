// Paths, and the kinds of files that their extensions tell.

const setOf = (words: string) => new Set(words.split(' '));

const VIDEO = setOf(
  'mp4 m4v mov qt 3gp 3gpp 3g2 f4v mkv webm ts mts m2ts m2t mpg mpeg mpe vob mod tod avi divx ' +
    'wmv asf flv dv mxf ogv rm rmvb',
);
const AUDIO = setOf('mp3 m4a m4b aac wav aif aiff flac ogg oga opus mka wma');
const OTHER_ARCHIVES = setOf('tgz gz tar tbz bz2 xz zst 7z rar z01');

/** macOS decomposes accents, and some programs on Windows write backslashes into ZIP files. */
export function cleanPath(path: string): string {
  const parts: string[] = [];
  for (const part of path.normalize('NFC').split(/[/\\]/)) {
    if (part === '..') parts.pop();
    else if (part !== '' && part !== '.') parts.push(part);
  }
  return parts.join('/');
}

export const nameOf = (path: string) => path.slice(path.lastIndexOf('/') + 1);

/** With its last slash. */
export const folderOf = (path: string) => path.slice(0, path.lastIndexOf('/') + 1);

export function extensionOf(path: string): string {
  return /\.(\w{1,12})$/.exec(path)?.[1].toLowerCase() ?? '';
}

export const stemOf = (path: string) => path.replace(/\.\w{1,12}$/, '');

export const isVideo = (path: string) => VIDEO.has(extensionOf(path));
export const isMedia = (path: string) => isVideo(path) || AUDIO.has(extensionOf(path));
export const isOtherArchive = (path: string) => OTHER_ARCHIVES.has(extensionOf(path));
export const isImage = (path: string) => /\.(jpe?g|png|webp)$/i.test(path);
export const isCaptions = (path: string) => /\.(vtt|srt)$/i.test(path);

/** Resource forks of macOS, and lock files of office programs, have the names of real files. */
export function isLitter(path: string): boolean {
  return /(^|\/)__MACOSX\//.test(path) || /^(\._|\.~lock\.|~\$)/.test(nameOf(path));
}

/** A download that yt-dlp or a browser has not completed, or whose tracks are not yet joined. */
export function isUnfinished(path: string): boolean {
  if (/\.(part(-Frag\d+)?|crdownload)$/i.test(path)) return true;
  return isMedia(path) && /\]\.(temp|f\d[\w-]{0,40}|f(hls|dash)-[\w-]{1,60})\.\w+$/.test(path);
}
