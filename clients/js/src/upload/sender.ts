// Sends one file. After a failure it asks a node for the offset, and continues there.
//
//     find the file's upload, or create one -> pieces -> complete
//        ^--- `limited`: a limit that passes -----|
//        ^--- `interrupted`: a fault -------------+
import type { Refused, Result } from '../api/exchange.js';
import type { Import, Upload } from '../api/generated.js';
import { backoffMs } from '../net/backoff.js';
import { isReadable, readPiece, type UploadFile } from './bytes.js';
import { detailsOf, type UploadDetails } from './details.js';
import { metadataOf, type Metadata } from './metadata.js';
import { Tus, type TusHost } from './tus.js';

export type { ByteSource } from './bytes.js';

export interface UploadProgress {
  /** Once a node has created the upload. It is also the id of the recording. */
  id: string | undefined;
  /** Bytes. The number falls if some must be sent again. */
  sent: number;
  /** `limited` waits for a limit of the site, and `interrupted` for a node. */
  state: 'sending' | 'limited' | 'interrupted';
}

export interface SenderOptions extends UploadDetails {
  /** Continues this upload, which must be of the same file. */
  id?: string;
  onProgress?: (progress: UploadProgress) => void;
  /** The channel has all bytes of this `source` already, so nothing is sent or changed. */
  onExisting?: (existing: Import) => void;
}

export interface SenderHost extends TusHost {
  /** The node for the next attempt. */
  origin(): string;
  /** Resolves when `origin()` has had the chance to become another node. */
  failed(origin: string): Promise<unknown>;
  /** The channel's uploads. It is empty after a failure, whose reason the next request finds. */
  list(): Promise<Upload[]>;
  /** How long faults may prevent any progress. */
  patienceMs: number;
}

const FIRST_PIECE = 8 << 20; // the limit of deploy/nginx.conf
const LEAST_PIECE = 128 << 10;
const PAUSES = { firstMs: 500, maxMs: 15_000 };
/** UPLOADS_OPEN_MAX of the nodes. Trying anyway would use up the user's rate of new uploads. */
const OPEN_MAX = 20;
const PLACE_PAUSE_MS = 1000;
/** An unfinished upload reserves storage, so the end of its conversion may lift these. */
const STORAGE_LIMITS = ['quota', 'account_full', 'site_full', 'disk_space', 'disk_full'];

const refused = (code: string, message: string): Refused => ({
  ok: false,
  status: 0,
  code,
  message,
});
const STOPPED = refused('cancelled', 'the upload was cancelled');
const UNREADABLE = refused('unreadable', 'the file was changed or removed');
const OTHER_FILE = refused('other_file', 'the upload with this id has another length');

/** `open` is the list from before the refusal. */
function isPassingLimit({ status, code }: Refused, open: Upload[]): boolean {
  if (STORAGE_LIMITS.includes(code)) return open.some((u) => u.state === 'converting');
  return status === 429 || code === 'too_many_uploads';
}

function isFault({ status, code, failure }: Refused): boolean {
  if (failure?.cause === 'not_finalized') return false;
  return code === 'no_answer' || [408, 409].includes(status) || (status >= 500 && status !== 507);
}

export class Sender {
  id: string | undefined;
  /** The channel has all bytes of this source from earlier, so none were sent. */
  existing: Import | undefined;
  private readonly details: UploadDetails | undefined;
  private readonly metadata: Metadata;
  private pieceBytes = FIRST_PIECE;
  /** The bytes that a node has confirmed. */
  private stored = 0;
  private failures = 0;
  private hasAskedForSource = false;
  private failingSince: number | undefined;

  constructor(
    private readonly host: SenderHost,
    private readonly channel: string,
    private readonly file: UploadFile,
    private readonly options: SenderOptions,
    private readonly stop: AbortSignal,
  ) {
    this.id = options.id;
    this.details = detailsOf(options);
    this.metadata = metadataOf(file, options.title);
  }

  /** undefined: the site has all bytes. */
  async run(): Promise<Refused | undefined> {
    for (;;) {
      const open = await this.awaitPlace();
      if (this.stop.aborted) return STOPPED;
      const origin = this.host.origin();
      const why = await this.sendTo(new Tus(this.host, origin, this.channel));
      if (this.stop.aborted) return STOPPED;
      if (!why) return undefined;
      if (!(await isReadable(this.file))) return UNREADABLE;
      if (!(await this.recover(why, origin, open))) return why;
    }
  }

  /** Finds the file's earlier upload, or waits until the channel can have another. */
  private async awaitPlace(): Promise<Upload[]> {
    while (!this.stop.aborted) {
      const open = (await this.host.list()).filter((u) => u.state !== 'refused');
      if (this.needsNoPlace(open) || open.length < OPEN_MAX) return open;
      if (this.shouldAskForSource(open)) return open;
      await this.pause('limited', PLACE_PAUSE_MS);
    }
    return [];
  }

  /** The upload of a source is named by the refusal of a second one. */
  private needsNoPlace(open: Upload[]): boolean {
    const { source } = this.options;
    if (source === undefined) this.id ??= open.find((u) => this.metadata.describes(u))?.upload;
    else if (open.some((u) => u.source === source)) return true;
    return this.id !== undefined;
  }

  /** Abandoned uploads keep their places for a day, but a known source needs none. */
  private shouldAskForSource(open: Upload[]): boolean {
    if (this.options.source === undefined || this.hasAskedForSource) return false;
    this.hasAskedForSource = open.every((u) => u.state === 'receiving');
    return this.hasAskedForSource;
  }

  /** Finds or creates the upload. undefined: there is nothing to send. */
  private async open(tus: Tus): Promise<Result<Upload> | undefined> {
    const { details, file, metadata } = this;
    if (this.id !== undefined) return tus.read(this.id);
    if (!details) return tus.create(file.size, metadata.header);
    const created = await tus.createWith(details, file.size, metadata.header);
    if (created.ok) return created;
    const existing = created.failure?.existing;
    if (!existing) return created;
    this.id = existing.broadcast;
    if (existing.state === 'receiving') return tus.read(this.id);
    this.existing = existing;
    this.options.onExisting?.(existing);
    return undefined;
  }

  /** Up to the first failure. */
  private async sendTo(tus: Tus): Promise<Refused | undefined> {
    const { file } = this;
    const found = await this.open(tus);
    if (!found?.ok) return found;
    if (found.value.length !== file.size) return OTHER_FILE;
    this.id = found.value.upload;
    this.noteStored(found.value.offset);
    while (this.stored < file.size) {
      const from = this.stored;
      const piece = await readPiece(file, from, this.pieceBytes);
      if (!piece) return UNREADABLE;
      const progress = (bytes: number) => this.report('sending', from + bytes);
      const why = await tus.append(this.id, from, piece, this.stop, progress);
      if (why) return why;
      this.noteStored(from + piece.size);
    }
    return undefined;
  }

  /** False: another attempt would not help. */
  private async recover(why: Refused, origin: string, open: Upload[]): Promise<boolean> {
    if (isPassingLimit(why, open)) {
      this.failingSince = undefined;
      await this.pause('limited', (why.retry_ms ?? 0) + backoffMs(PAUSES, this.failures++));
      return true;
    }
    if (await this.needsSmallerPieces(why, origin)) {
      this.pieceBytes /= 2;
      return true;
    }
    this.failingSince ??= Date.now();
    if (!isFault(why) || Date.now() - this.failingSince > this.host.patienceMs) return false;
    await this.host.failed(origin);
    await this.pause('interrupted', backoffMs(PAUSES, this.failures++));
    return true;
  }

  /** A proxy may close the connection before the client has read its 413. */
  private async needsSmallerPieces(why: Refused, origin: string): Promise<boolean> {
    if (this.id === undefined || this.pieceBytes === LEAST_PIECE) return false;
    return why.status === 413 || (why.code === 'no_answer' && (await this.host.answers(origin)));
  }

  private noteStored(bytes: number): void {
    if (bytes > this.stored) {
      this.failures = 0;
      this.failingSince = undefined;
    }
    this.stored = bytes;
    this.report('sending', bytes);
  }

  /** It ends early when the sender is stopped. */
  private pause(state: UploadProgress['state'], ms: number): Promise<void> {
    const { stop } = this;
    this.report(state, this.stored);
    if (stop.aborted) return Promise.resolve();
    return new Promise((done) => {
      const wake = () => {
        clearTimeout(timer);
        stop.removeEventListener('abort', wake);
        done();
      };
      const timer = setTimeout(wake, ms);
      stop.addEventListener('abort', wake);
    });
  }

  private report(state: UploadProgress['state'], sent: number): void {
    if (!this.stop.aborted) this.options.onProgress?.({ id: this.id, sent, state });
  }
}
