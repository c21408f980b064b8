// The running uploads of a site.
import type { UploadList } from '../api/generated.js';
import { CLOSED, WeirError } from '../error.js';
import type { Network } from '../net/network.js';
import type { Nodes } from '../net/nodes.js';
import { Sender, type SenderHost, type SenderOptions } from './sender.js';
import { transferWith, transferWithProgress, type Transfer } from './transfer.js';
import { uploadsPath } from './tus.js';

export interface UploadOptions extends SenderOptions {
  /** Cancels the upload, and erases what the site has received. */
  signal?: AbortSignal;
}

export interface UploadsOptions {
  nodes: Nodes;
  network: Network;
  logIn: Record<string, string>;
  /** The program has passed its own `fetch`, which every request must use. */
  hasOwnFetch: boolean;
  request(method: 'GET' | 'DELETE', path: string): Promise<unknown>;
}

const PATIENCE_MS = 300_000;

function transferFor({ network, hasOwnFetch }: UploadsOptions): Transfer {
  if (!hasOwnFetch && typeof XMLHttpRequest !== 'undefined') return transferWithProgress;
  return transferWith((url, init) => network.fetch(url, init));
}

export class Uploads {
  private readonly stops = new Set<AbortController>();

  constructor(private readonly site: UploadsOptions) {}

  async send(channel: string, file: Blob, options: UploadOptions): Promise<string> {
    if (typeof file?.arrayBuffer !== 'function')
      throw new TypeError('an upload needs a Blob or a File');
    const { signal } = options;
    const stop = new AbortController();
    const abort = () => stop.abort();
    const sender = new Sender(this.hostFor(channel), channel, file, options, stop.signal);
    signal?.throwIfAborted();
    signal?.addEventListener('abort', abort);
    this.stops.add(stop);
    try {
      // A wrong address fails here at once. The sender would take it for a fault, and wait.
      await this.site.request('GET', uploadsPath(channel));
      const why = await sender.run();
      if (!why) return sender.id!;
      if (signal?.aborted && !sender.existing) await this.erase(channel, sender.id);
      signal?.throwIfAborted();
      if (stop.signal.aborted) throw new WeirError(CLOSED);
      throw new WeirError({ ...why, message: `upload to ${channel}: ${why.message || why.code}` });
    } finally {
      this.stops.delete(stop);
      signal?.removeEventListener('abort', abort);
    }
  }

  /** The site keeps what it has received, so another client can continue. */
  close(): void {
    this.stops.forEach((stop) => stop.abort());
  }

  /** An upload that can't be erased now expires later. */
  private async erase(channel: string, id: string | undefined): Promise<void> {
    if (id === undefined) return;
    await this.site.request('DELETE', `${uploadsPath(channel)}/${id}`).catch(() => undefined);
  }

  private hostFor(channel: string): SenderHost {
    const { nodes, network, logIn, request } = this.site;
    return {
      network,
      transfer: transferFor(this.site),
      logIn: () => logIn,
      answers: (origin) => nodes.answers(origin),
      origin: () => nodes.origins.current,
      failed: (origin) => nodes.origins.failed(origin),
      list: () =>
        request('GET', uploadsPath(channel)).then(
          (list) => (list as UploadList).uploads,
          () => [],
        ),
      patienceMs: PATIENCE_MS,
    };
  }
}
