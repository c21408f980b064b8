// The requests and the pauses of one client.
import { CLOSED, WeirError } from '../error.js';

export type Fetch = (url: string, init?: RequestInit) => Promise<Response>;

export interface Network {
  fetch: Fetch;
  sleep(ms: number): Promise<void>;
}

/** After `close`, no request and no timer keeps a program alive. */
export class ClosableNetwork implements Network {
  isClosed = false;
  private readonly cancels = new Set<() => void>();

  constructor(private readonly send: Fetch) {}

  async fetch(url: string, init: RequestInit = {}): Promise<Response> {
    if (this.isClosed) throw new WeirError(CLOSED);
    const { send } = this; // a browser's fetch refuses to be called as a method
    const request = new AbortController();
    const cancel = () => request.abort(init.signal?.reason);
    if (init.signal?.aborted) cancel();
    init.signal?.addEventListener('abort', cancel, { once: true });
    this.cancels.add(cancel);
    try {
      return await send(url, { ...init, signal: request.signal });
    } finally {
      this.cancels.delete(cancel);
    }
  }

  /** It ends early when the network is closed. */
  sleep(ms: number): Promise<void> {
    if (this.isClosed) return Promise.resolve();
    return new Promise((done) => {
      const wake = () => {
        clearTimeout(timer);
        this.cancels.delete(wake);
        done();
      };
      const timer = setTimeout(wake, ms);
      this.cancels.add(wake);
    });
  }

  close(): void {
    this.isClosed = true;
    this.cancels.forEach((cancel) => cancel());
  }
}
