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

/** `limited` waits for a limit of the site, and `interrupted` for a node. */
export type Wait = 'limited' | 'interrupted';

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

function isPassing(why: Refused): boolean {
  return !endsImport(why) && (why.code === 'no_answer' || why.status === 429 || why.status >= 500);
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

  /** Only for requests whose repeat does no harm. */
  ask<T>(method: string, path: string, body?: object): Promise<Result<T>> {
    return this.persist(() => this.askOnce<T>(method, path, body));
  }

  askOnce<T>(method: string, path: string, body?: object): Promise<Result<T>> {
    return this.host.ask<T>(method, `/api/channels/${this.host.channel}${path}`, body);
  }

  /** Repeats `attempt` until its result is final. */
  async persist<T>(attempt: () => Promise<Result<T>>): Promise<Result<T>> {
    for (let failures = 0; !this.isStopped; failures++) {
      const result = await attempt();
      if (!result.ok) this.stopIfFinal(result);
      if (result.ok || !isPassing(result)) return result;
      this.wait = result.status === 429 ? 'limited' : 'interrupted';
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
