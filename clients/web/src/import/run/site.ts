// The requests of an import. Nobody watches it, so they wait for rate limits and failed nodes.
import type { Refused, Result } from 'weir-client/api/exchange';
import type { Import } from 'weir-client/api/generated';
import { backoffMs } from 'weir-client/net/backoff';
import type { SenderHost } from 'weir-client/upload/sender';
import type * as Readers from '../read';

/** All that an import needs of its page. */
export interface Host {
  channel: string;
  ask<T>(method: string, path: string, body?: object): Promise<Result<T>>;
  sender: SenderHost;
  files: Pick<typeof Readers, 'openPieces' | 'readWhole'>;
}

/**
 * `limited` waits for a limit of the site, and `interrupted` for any node. `own_node` waits for the
 * page's own address, because the pass for other nodes may change no audience.
 */
export type Wait = 'limited' | 'interrupted' | 'own_node';

/** The most videos of one request. */
const BULK_MAX = 200;
const PAUSES = { firstMs: 1000, maxMs: 15_000 };
const STOPPED: Refused = { ok: false, status: 0, code: 'cancelled', message: '' };

export function inBulks<T>(items: T[]): T[][] {
  const bulks: T[][] = [];
  for (let i = 0; i < items.length; i += BULK_MAX) bulks.push(items.slice(i, i + BULK_MAX));
  return bulks;
}

/** All other videos would fail in the same way. */
function endsImport({ status, code, failure }: Refused): boolean {
  if (failure?.cause === 'not_finalized') return true;
  return [401, 507].includes(status) || ['forbidden', 'uploads_off'].includes(code);
}

/** undefined: waiting would not help. */
function waitAfter(why: Refused): Wait | undefined {
  if (endsImport(why)) return undefined;
  if (why.status === 429) return 'limited';
  if (why.code === 'cookie_required') return 'own_node';
  return why.code === 'no_answer' || why.status >= 500 ? 'interrupted' : undefined;
}

/** Paths are relative to the channel. After `stop`, each request fails at once. */
export class Site {
  /** The refusal that has stopped it. */
  problem: Refused | undefined;
  wait: Wait | undefined;
  private readonly stopper = new AbortController();
  readonly signal = this.stopper.signal;

  constructor(
    readonly host: Host,
    readonly changed: () => void,
  ) {}

  get isStopped(): boolean {
    return this.signal.aborted;
  }

  stop(problem?: Refused): void {
    if (!this.isStopped) this.problem = problem;
    this.stopper.abort();
  }

  stopIfFinal(why: Refused): void {
    if (endsImport(why)) this.stop(why);
  }

  /** Repeats the request until its result is final, so a repeat must do no harm. */
  async ask<T>(method: string, path: string, body?: object): Promise<Result<T>> {
    const url = `/api/channels/${this.host.channel}${path}`;
    for (let failures = 0; !this.isStopped; failures++) {
      const result = await this.host.ask<T>(method, url, body);
      if (result.ok) return result;
      this.stopIfFinal(result);
      const wait = waitAfter(result);
      if (!wait) return result;
      this.wait = wait;
      this.changed();
      await this.pause((result.retry_ms ?? 0) + backoffMs(PAUSES, failures));
      this.wait = undefined;
    }
    return STOPPED;
  }

  /** The list `member` from all pages. `path` has a query. */
  async list<T>(path: string, member: string): Promise<Result<T[]>> {
    const items: T[] = [];
    let after = '';
    do {
      const url = after ? `${path}&after=${encodeURIComponent(after)}` : path;
      const page = await this.ask<Record<string, unknown>>('GET', url);
      if (!page.ok) return page;
      items.push(...(page.value[member] as T[]));
      after = (page.value.next as string | null) ?? '';
    } while (after);
    return { ok: true, value: items };
  }

  /** The channel's imported videos, by their sources. */
  async imports(): Promise<Result<Map<string, Import>>> {
    const all = await this.list<Import>('/imports?limit=1000', 'imports');
    return all.ok ? { ok: true, value: new Map(all.value.map((one) => [one.source, one])) } : all;
  }

  /** It ends early after `stop`. */
  pause(ms: number): Promise<void> {
    if (this.isStopped) return Promise.resolve();
    return new Promise((done) => {
      const wake = () => {
        clearTimeout(timer);
        this.signal.removeEventListener('abort', wake);
        done();
      };
      const timer = setTimeout(wake, ms);
      this.signal.addEventListener('abort', wake);
    });
  }
}
