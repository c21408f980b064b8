// Turns the export of another site into one list of videos, collections and problems.
//
//     files -> openExport -> takeout/, peertube.ts, ytdlp.ts -> archive.ts
//              (reads them)  (pure)                             (joins, and applies limits)
export { openExport, readExport, type Opened, type OpenOptions } from './open';
export { openPieces, readWhole, ReadError, type Pieces } from './files/pieces';
export { LIMITS } from './limits';
export type * from './types';
export { videoOfFile } from './video';
