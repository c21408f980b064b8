// Learns which uploads the nodes have converted or refused.
import type { Upload, UploadList } from 'weir-client/api/generated';
import { refusalOf } from '../../golive/upload_refusal';
import type { Video } from '../read';
import { adopt, fail, type Item } from './item';
import type { Site } from './site';

/** With these reasons, the same file would be refused again. */
const ABOUT_THE_FILE = ['format', 'codec', 'empty', 'disabled', 'damaged', 'size', 'length'];

function noteUpload(item: Item, upload: Upload): void {
  item.percent = upload.percent;
  if (upload.state === 'refused') fail(item, refusalOf(upload));
  if (upload.state !== 'done') return;
  item.state = 'finishing';
  item.isFresh = true;
  if (upload.warning) item.losses.push({ part: 'media' });
}

/** Somebody has cancelled the upload, or it has expired while this computer slept. */
async function findWithoutUpload(site: Site, item: Item): Promise<void> {
  const imports = await site.imports();
  if (!imports.ok) return site.stop(imports);
  adopt(item, imports.value.get(item.video.source));
  if (item.state === 'done') item.state = 'finishing';
  if (item.state === 'waiting') fail(item, { status: 404, code: 'upload_gone', message: '' });
}

export async function checkConversions(site: Site, items: Item[]): Promise<void> {
  const converting = items.filter((item) => item.state === 'converting');
  if (converting.length === 0) return;
  const list = await site.ask<UploadList>('GET', '/uploads');
  if (!list.ok) return site.stop(list);
  const listed = new Map(list.value.uploads.map((upload) => [upload.upload, upload]));
  for (const item of converting) {
    const upload = listed.get(item.broadcast!);
    if (upload) {
      noteUpload(item, upload);
      continue;
    }
    const ended = await site.ask<Upload>('GET', `/uploads/${item.broadcast}`);
    if (ended.ok) noteUpload(item, ended.value);
    else if (ended.status === 404) await findWithoutUpload(site, item);
    else return site.stop(ended);
  }
}

/** Finds the upload in which the nodes have refused a video's file. */
export function refusalsIn(uploads: Upload[]): (video: Video) => Upload | undefined {
  const refused = uploads.filter(({ reason = '' }) => ABOUT_THE_FILE.includes(reason));
  const byFile = new Map(refused.map((upload) => [`${upload.source} ${upload.length}`, upload]));
  return ({ source, file }) => byFile.get(`${source} ${file?.size}`);
}

/** Fails the videos whose files the nodes have refused before, without sending them again. */
export async function recallRefusals(site: Site, items: Item[]): Promise<void> {
  const list = await site.ask<UploadList>('GET', '/uploads');
  if (!list.ok) return site.stop(list);
  const refusedUploadOf = refusalsIn(list.value.uploads);
  for (const item of items) {
    const upload = refusedUploadOf(item.video);
    if (upload && item.broadcast === undefined) fail(item, refusalOf(upload));
  }
}
