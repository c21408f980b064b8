// Sends files with tus, one at a time. It goes on while the user visits other screens.
import { signal } from '@preact/signals';
import { ask, usualOrigin, type Upload, type UploadList } from '../net/api';
import * as nodes from '../net/nodes';
import { passFor } from '../net/pass';
import type { Why } from '../parts/problem';

const FIRST_PIECE = 8 << 20; // the limit of deploy/nginx.conf
const LEAST_PIECE = 128 << 10;
const SILENCE_MS = 45_000;
const PAUSE_MS = 500;
const PAUSE_MAX_MS = 15_000;
/** UPLOADS_OPEN_MAX of the nodes. Trying anyway would use up the user's rate of new uploads. */
const OPEN_MAX = 20;
const ROOM_PAUSE_MS = 1000;
/** An unfinished upload reserves storage, so the end of its conversion may lift these. */
const STORAGE_LIMITS = ['quota', 'account_full', 'site_full', 'disk_space', 'disk_full'];
const NO_ANSWER: Why = { status: 0, code: 'no_answer', message: '' };

export interface Sending {
  channel: string;
  file: File;
  /** Once a node has created the upload. */
  id?: string;
  sent: number;
  /** `queued` waits for the files before it, and `limited` for a limit of the site. */
  state: 'queued' | 'limited' | 'sending' | 'interrupted';
  failure?: Why;
  stop: AbortController;
}

export const sendings = signal<Sending[]>([]);
let queue = Promise.resolve();

export const uploadsPath = (channel: string) => `/api/channels/${channel}/uploads` as const;

function update(s: Sending, change: Partial<Sending>): void {
  Object.assign(s, change);
  sendings.value = [...sendings.value];
}

export function forget(s: Sending): void {
  s.stop.abort();
  sendings.value = sendings.value.filter((other) => other !== s);
}

const identityOf = (file: File) => ({ filename: file.name, modified: String(file.lastModified) });
const metadataOf = (file: File) => ({ ...identityOf(file), title_tag: '1' });

/** The node knows the file, so it can also be continued after a reload or in another browser. */
function isOfFile(upload: Upload, file: File): boolean {
  const base64 = (text: string) => btoa(String.fromCharCode(...new TextEncoder().encode(text)));
  const headerOf = (metadata: Record<string, string>) =>
    Object.entries(metadata)
      .map(([key, value]) => `${key} ${base64(value)}`)
      .join(',');
  // Commands and earlier versions send no `title_tag`.
  const headers = [metadataOf(file), identityOf(file)].map(headerOf);
  return upload.length === file.size && headers.includes(upload.metadata);
}

function whyOf(status: number, body: string): Why {
  try {
    const { error = '', message = '' } = JSON.parse(body) as { error?: string; message?: string };
    return { status, code: error, message };
  } catch {
    return { status, code: '', message: `HTTP ${status}` };
  }
}

/** At one node, up to the first failure. undefined: it is complete, or stopped. */
async function attempt(s: Sending, origin: string, chunkSize: number): Promise<Why | undefined> {
  const tus = await import('tus-js-client');
  const endpoint = origin + uploadsPath(s.channel);
  if (s.stop.signal.aborted) return undefined;
  return new Promise((resolve) => {
    let timer = 0;
    const end = (why?: Why) => {
      clearTimeout(timer);
      void upload.abort();
      resolve(why);
    };
    const expectProgress = () => {
      clearTimeout(timer);
      timer = window.setTimeout(() => end(NO_ANSWER), SILENCE_MS);
    };
    const upload = new tus.Upload(s.file, {
      ...(s.id === undefined ? { endpoint } : { uploadUrl: `${endpoint}/${s.id}` }),
      chunkSize,
      metadata: metadataOf(s.file),
      retryDelays: null,
      storeFingerprintForResuming: false,
      onBeforeRequest(request) {
        const bearer = passFor(origin);
        if (bearer !== undefined) request.setHeader('Authorization', `Bearer ${bearer}`);
        expectProgress();
      },
      onUploadUrlAvailable: () => update(s, { id: upload.url?.split('/').pop() }),
      onProgress(sent) {
        expectProgress();
        update(s, { sent, state: 'sending' });
      },
      onSuccess: () => end(),
      onError(error) {
        const answer = 'originalResponse' in error ? error.originalResponse : null;
        end(answer ? whyOf(answer.getStatus(), answer.getBody()) : NO_ANSWER);
      },
    });
    s.stop.signal.onabort = () => end();
    upload.start();
  });
}

/** The unfinished uploads. After a failure, the next request finds the reason. */
async function listOpen({ channel }: Sending): Promise<Upload[]> {
  const list = await ask<UploadList>('GET', uploadsPath(channel));
  return list.ok ? list.value.uploads.filter((u) => u.state !== 'refused') : [];
}

function pauseForLimit(s: Sending, ms: number): Promise<void> {
  update(s, { state: 'limited' });
  return nodes.sleep(ms);
}

/** Finds the file's earlier upload, or waits until the channel can have another. */
async function awaitTurn(s: Sending): Promise<Upload[]> {
  for (;;) {
    const open = await listOpen(s);
    const earlier = s.id === undefined && open.find((u) => isOfFile(u, s.file));
    if (earlier) update(s, { id: earlier.upload, sent: earlier.offset });
    if (s.id !== undefined || open.length < OPEN_MAX || s.stop.signal.aborted) return open;
    await pauseForLimit(s, ROOM_PAUSE_MS);
  }
}

/** `open` is the list from before the refusal. */
function isPassingLimit({ status, code }: Why, open: Upload[]): boolean {
  if (STORAGE_LIMITS.includes(code)) return open.some((u) => u.state === 'converting');
  return status === 429 || code === 'too_many_uploads';
}

/** A file that was changed or removed fails like a broken line. */
function isReadable(file: File): Promise<boolean> {
  return file
    .slice(0, 1)
    .arrayBuffer()
    .then(
      () => true,
      () => false,
    );
}

const mayPass = ({ status }: Why) =>
  [0, 408, 409].includes(status) || (status >= 500 && status !== 507);

const backoffMs = (failures: number) => Math.min(PAUSE_MS * 2 ** failures, PAUSE_MAX_MS);

async function sendWhole(s: Sending): Promise<Why | undefined> {
  let piece = FIRST_PIECE;
  for (let failures = 0; ; failures++) {
    const open = await awaitTurn(s);
    const origin = usualOrigin();
    const before = s.sent;
    const why = await attempt(s, origin, piece).catch(() => NO_ANSWER);
    if (!why || s.stop.signal.aborted) return undefined;
    if (!(await isReadable(s.file))) return { status: 0, code: 'unreadable', message: '' };
    // A proxy may close the connection before the browser has read its 413.
    const isTooLarge = why.status === 413 || (why.status === 0 && (await nodes.answers(origin)));
    if (isPassingLimit(why, open)) {
      await pauseForLimit(s, backoffMs(failures));
    } else if (isTooLarge && s.id !== undefined && piece > LEAST_PIECE) {
      piece /= 2;
    } else if (mayPass(why)) {
      if (s.sent > before) failures = 0;
      update(s, { state: 'interrupted' });
      await nodes.failed(origin);
      await nodes.sleep(backoffMs(failures));
    } else {
      return why;
    }
  }
}

const confirmLeaving = (event: Event) => event.preventDefault();

export function send(channel: string, file: File): void {
  const s: Sending = { channel, file, sent: 0, state: 'queued', stop: new AbortController() };
  const others = sendings.value.filter((other) => !other.failure || other.file.name !== file.name);
  sendings.value = [...others, s];
  queue = queue.then(async () => {
    if (s.stop.signal.aborted) return;
    addEventListener('beforeunload', confirmLeaving);
    const failure = await sendWhole(s);
    removeEventListener('beforeunload', confirmLeaving);
    if (failure) update(s, { failure });
    else forget(s);
  });
}
