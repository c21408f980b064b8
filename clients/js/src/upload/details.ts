// What an upload can say about its video when it is created.
import type { ImportStep } from '../api/generated.js';

/** Each of them wins over the file's tags. */
export interface UploadDetails {
  /** Without it, the recording gets the file's title tag, or else the name of a File. */
  title?: string;
  description?: string;
  /** Such as `1998-07-31` or `1998-07-31T20:15:00+02:00`. */
  date?: string;
  /** Lines such as `1:02:03 Title`. */
  chapters?: string[];
  /** Such as `youtube:ID`. If the channel has it, that upload is continued, or nothing is sent. */
  source?: string;
  /** What the program does after the conversion. The site keeps this list with the source. */
  pending?: ImportStep[];
}

/** undefined: tus can carry them, so a site before 0.6 takes the upload too. */
export function detailsOf(options: UploadDetails): UploadDetails | undefined {
  const { title, description, date, chapters, source, pending } = options;
  const beyondTus = { description, date, chapters, source, pending };
  if (Object.values(beyondTus).every((value) => value === undefined)) return undefined;
  return { ...beyondTus, title: title || undefined };
}
