// Sends the thumbnails and captions of converted videos. It replaces none of the owner's.
import type { CaptionList, Video } from 'weir-client/api/generated';
import type { ReadError, SourceFile } from '../read';
import { finishStep, type Failure, type Item, type Loss } from './item';
import type { Site } from './site';

const needsThumbnail = ({ pending, video }: Item) =>
  pending.includes('thumbnail') && video.thumbnail !== undefined;
const needsCaptions = ({ pending, video }: Item) =>
  pending.includes('captions') && video.captions.length > 0;

export const needsExtras = (item: Item) => needsThumbnail(item) || needsCaptions(item);

async function put(site: Site, path: string, file: SourceFile): Promise<Failure | undefined> {
  let bytes: Blob;
  try {
    bytes = await site.host.files.readWhole(file);
  } catch (error) {
    return { unreadable: (error as ReadError).code };
  }
  const answer = await site.ask('PUT', path, bytes);
  return answer.ok ? undefined : answer;
}

/** A new download can mend a file, and the weekly allowance returns. Other refusals are final. */
const mayPassLater = (failure: Failure) => 'unreadable' in failure || failure.code === 'log_full';

/** False: it stays pending for a repeat. */
async function sendPart(site: Site, item: Item, loss: Loss, file: SourceFile): Promise<boolean> {
  const rest = loss.language ? `captions/${encodeURIComponent(loss.language)}` : 'thumbnail';
  const failure = await put(site, `/broadcasts/${item.broadcast}/${rest}`, file);
  if (!failure) return true;
  if (site.isStopped) return false;
  item.losses.push({ ...loss, failure });
  return !mayPassLater(failure);
}

async function sendThumbnail(site: Site, item: Item): Promise<boolean> {
  if (!item.isFresh) {
    const stored = await site.ask<Video>('GET', `/broadcasts/${item.broadcast}`);
    if (!stored.ok) return false;
    if (stored.value.has_own_thumbnail || stored.value.thumbnail_ms !== undefined) return true;
  }
  return sendPart(site, item, { part: 'thumbnail' }, item.video.thumbnail!);
}

async function writtenLanguages(site: Site, item: Item): Promise<string[] | undefined> {
  if (item.isFresh) return [];
  const list = await site.ask<CaptionList>('GET', `/broadcasts/${item.broadcast}/captions`);
  if (!list.ok) return undefined;
  const written = list.value.captions.filter((track) => !track.automatic || track.corrected);
  return written.map((track) => track.language.toLowerCase());
}

async function sendCaptions(site: Site, item: Item): Promise<boolean> {
  const written = await writtenLanguages(site, item);
  if (!written) return false;
  let hasAll = true;
  for (const { language, file } of item.video.captions) {
    if (written.includes(language.toLowerCase())) continue;
    if (!(await sendPart(site, item, { part: 'captions', language }, file))) hasAll = false;
  }
  return hasAll;
}

/** Takes these videos from `finishing` to `done`. */
export async function sendExtras(site: Site, items: Item[]): Promise<void> {
  const withThumbnail: Item[] = [];
  const withCaptions: Item[] = [];
  for (const item of items) {
    item.losses = item.losses.filter(({ part }) => part !== 'thumbnail' && part !== 'captions');
    if (needsThumbnail(item) && (await sendThumbnail(site, item))) withThumbnail.push(item);
    if (needsCaptions(item) && (await sendCaptions(site, item))) withCaptions.push(item);
  }
  await finishStep(site, withThumbnail, 'thumbnail');
  await finishStep(site, withCaptions, 'captions');
  if (site.isStopped) return;
  for (const item of items) item.state = 'done';
}
