// The requests of tus (docs/reference/recordings.md) to one node. None is repeated here.
import { exchange, refusalOf, type Refused, type Result } from '../api/exchange.js';
import type { Upload } from '../api/generated.js';
import type { Network } from '../net/network.js';
import type { UploadDetails } from './details.js';
import type { Transfer } from './transfer.js';

export interface TusHost {
  network: Network;
  transfer: Transfer;
  /** The headers that name the user at this node. */
  logIn(origin: string): Record<string, string>;
  /** The node responds to a small request now. */
  answers(origin: string): Promise<boolean>;
}

const NO_ANSWER: Refused = { ok: false, status: 0, code: 'no_answer', message: '' };
const CHECK_MS = 5000;
const CHECKS_MAX = 9;

export function uploadsPath(channel: string) {
  return `/api/channels/${channel}/uploads` as const;
}

export class Tus {
  private readonly url: string;

  constructor(
    private readonly host: TusHost,
    private readonly origin: string,
    private readonly channel: string,
  ) {
    this.url = origin + uploadsPath(channel);
  }

  create(length: number, metadata: string): Promise<Result<Upload>> {
    const headers = { 'Upload-Length': String(length), 'Upload-Metadata': metadata };
    return this.ask('POST', this.url, headers);
  }

  /** Its bytes follow through tus too. */
  createWith(details: UploadDetails, length: number, metadata: string): Promise<Result<Upload>> {
    const url = `${this.origin}/api/channels/${this.channel}/imports`;
    const request = {
      method: 'POST',
      headers: { ...this.host.logIn(this.origin), 'Content-Type': 'application/json' },
      body: JSON.stringify({ ...details, length, metadata }),
    };
    return exchange<Upload>(this.host.network, url, request).catch(() => NO_ANSWER);
  }

  read(id: string): Promise<Result<Upload>> {
    return this.ask('GET', `${this.url}/${id}`);
  }

  /** undefined: the piece is stored. */
  async append(
    id: string,
    offset: number,
    body: Blob,
    stop: AbortSignal,
    progress: (bytes: number) => void,
  ): Promise<Refused | undefined> {
    if (stop.aborted) return NO_ANSWER;
    const request = new AbortController();
    const abort = () => request.abort();
    const watch = this.watchSilence(abort);
    stop.addEventListener('abort', abort);
    try {
      const response = await this.host.transfer({
        url: `${this.url}/${id}`,
        headers: this.headers({
          'Content-Type': 'application/offset+octet-stream',
          'Upload-Offset': String(offset),
        }),
        body,
        signal: request.signal,
        progress(bytes) {
          watch.noteProgress();
          progress(bytes);
        },
      });
      return response.status === 204 ? undefined : await refusalOf(response);
    } catch {
      return NO_ANSWER;
    } finally {
      watch.end();
      stop.removeEventListener('abort', abort);
    }
  }

  /** A node that answers other requests gets more time, because the line may be slow. */
  private watchSilence(giveUp: () => void) {
    let checks = 0;
    const timer = setInterval(async () => {
      checks++;
      if (checks === 1) return; // the last progress may have been a moment ago
      const isLost = checks > CHECKS_MAX || !(await this.host.answers(this.origin));
      if (isLost && checks > 0) giveUp();
    }, CHECK_MS);
    return { noteProgress: () => (checks = 0), end: () => clearInterval(timer) };
  }

  private headers(more: Record<string, string>): Record<string, string> {
    return { ...this.host.logIn(this.origin), 'Tus-Resumable': '1.0.0', ...more };
  }

  private ask(method: string, url: string, more = {}): Promise<Result<Upload>> {
    const request = { method, headers: this.headers(more) };
    return exchange<Upload>(this.host.network, url, request).catch(() => NO_ANSWER);
  }
}
