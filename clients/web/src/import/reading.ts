// What the readers have made of the chosen files.
import type * as Readers from './read';
import type { Archive, Choices, Opened, Video } from './read';

export interface Reading {
  readers: typeof Readers;
  files: File[];
  opened: Opened;
  choices: Choices;
  archive: Archive;
  /** The files without details, as videos. */
  loose: Video[];
}
