// Sends the file of one video, with its details.
import type { Refused } from 'weir-client/api/exchange';
import type { ImportStep } from 'weir-client/api/generated';
import { Sender, type SenderOptions, type UploadProgress } from 'weir-client/upload/sender';
import { UNSUPPORTED } from '../../golive/upload_refusal';
import { chapterLine } from '../../videos/manage/chapter_lines';
import type { SourceFile, Video } from '../read';
import { adopt, fail, type Item } from './item';
import type { Site } from './site';

/** The video is worth more than a detail that a node refuses. */
const DETAILS = ['title', 'description', 'date', 'chapters'] as const;

/** Another export of the same video must not change it, so only what this one names is pending. */
function stepsOf({ thumbnail, captions, problems }: Video): ImportStep[] {
  const names = (code: string) => problems.some((problem) => problem.code === code);
  const steps: ImportStep[] = ['collections', 'audience'];
  if (thumbnail || names('no_thumbnail')) steps.push('thumbnail');
  if (captions.length > 0 || names('no_captions')) steps.push('captions');
  return steps;
}

/** What the export lacks is omitted, so that the file's own tags count. */
function detailsOf(video: Video): SenderOptions {
  const { source, title, description, dateMs, chapters } = video;
  const details: SenderOptions = { source, title, pending: stepsOf(video) };
  if (description) details.description = description;
  if (dateMs !== undefined) details.date = new Date(dateMs).toISOString().replace(/\.\d+Z$/, 'Z');
  if (chapters.length > 0) details.chapters = chapters.map(chapterLine);
  return details;
}

async function attempt(site: Site, item: Item, file: SourceFile, details: SenderOptions) {
  const { channel, sender: host, files } = site.host;
  const onProgress = ({ id, sent, state }: UploadProgress) => {
    Object.assign(item, { broadcast: id, sent, wait: state === 'sending' ? undefined : state });
    site.changed();
  };
  const pieces = files.openPieces(file);
  const close = () => pieces.close(); // skipping the stored bytes of a large file takes minutes
  const sender = new Sender(host, channel, pieces, { ...details, onProgress }, site.signal);
  site.signal.addEventListener('abort', close);
  try {
    const why = await sender.run();
    item.broadcast = sender.id;
    return { why, existing: sender.existing, unreadable: pieces.error?.code };
  } finally {
    site.signal.removeEventListener('abort', close);
    close();
    item.wait = undefined;
  }
}

export async function cancelUpload(site: Site, item: Item): Promise<void> {
  if (item.broadcast) await site.ask('DELETE', `/uploads/${item.broadcast}`);
}

/** A failed upload must not keep one of the channel's places, unless it can continue later. */
async function giveUp(site: Site, item: Item, why: Refused, unreadable?: string): Promise<void> {
  const canContinue = unreadable === 'unreadable' && item.sent > 0;
  if (!canContinue && why.status !== UNSUPPORTED) await cancelUpload(site, item);
  fail(item, unreadable ? { unreadable } : why);
}

export async function sendVideo(site: Site, item: Item): Promise<void> {
  const { file } = item.video;
  if (!file) return fail(item, { unreadable: 'no_file' });
  if (item.length !== undefined && item.length !== file.size) await cancelUpload(site, item);
  const details = detailsOf(item.video);
  item.state = 'sending';
  for (;;) {
    const { why, existing, unreadable } = await attempt(site, item, file, details);
    if (!why) {
      item.state = 'converting';
      item.pending = details.pending!;
      if (existing) adopt(item, existing);
      return;
    }
    site.stopIfFinal(why);
    if (site.isStopped) {
      item.state = 'waiting';
      return;
    }
    const part = DETAILS.find((name) => name === why.failure?.field && name in details);
    if (!part) return giveUp(site, item, why, unreadable);
    delete details[part];
    item.losses.push({ part, failure: why });
  }
}
