// hls.js's loader with the cluster behind it: a request that fails at one node is asked of the next one, and hls.js never knows.
// URLs stay those of the page's own origin, so that nothing has to be rewritten in playlists. They are absolute: hls.js adds the
// directives of blocking reload only to an absolute URL, and polls otherwise.
import Hls, {
  type HlsConfig,
  type Loader,
  type LoaderCallbacks,
  type LoaderConfiguration,
  type LoaderContext,
  type LoaderResponse,
  type LoaderStats,
} from 'hls.js';
import { backoffMs } from 'weir-client/net/backoff';
import * as delivery from './delivery';
import { readiness } from './nodes';

type Context = LoaderContext;
type Inner = Loader<Context>;

const LAG_RETRIES = 10;
const LAG_DELAY_MS = 150;
const PAUSES = { firstMs: 250, maxMs: 2000 };
const ROUNDS = 3;
const FAILURES_MAX = 9;
const REFUSALS_MAX = 4; // answers with 5xx
const REFUSALS_PER_NODE = 2;
const BLOCKED_MS = 5000; // a blocking reload is answered with the next part, in about half a second

/** A node that has just been switched to may be a few records behind: it does not know the newest part yet. */
function mayBeLag(url: string, code: number): boolean {
  return (code === 404 && /\/(part|seg|init)-/.test(url)) || (code === 400 && isBlocking(url));
}

function isBlocking(url: string): boolean {
  return url.includes('_HLS_msn=');
}

/** The same playlist as it is now. */
function withoutBlocking(url: string): string {
  return url.replace(/_HLS_(msn|part)=\d*&?/g, '').replace(/[?&]$/, '');
}

/** The requests that await their answer. A player's loaders share its configuration. */
const open = new Map<ClusterLoader, { player: HlsConfig; repeat(): void }>();

/** After a change of the server. */
export function repeatOpenRequests(player: HlsConfig): void {
  for (const request of [...open.values()]) {
    if (request.player === player) request.repeat();
  }
}

export class ClusterLoader implements Loader<Context> {
  context: Context | null = null;
  private inner: Inner;
  private timer: number | undefined;
  private failures = 0;
  private lags = 0;
  private refusals = 0;
  private gone = false;

  constructor(private readonly config: HlsConfig) {
    this.inner = this.fresh();
  }

  get stats(): LoaderStats {
    return this.inner.stats;
  }

  load(context: Context, config: LoaderConfiguration, callbacks: LoaderCallbacks<Context>): void {
    this.context = context;
    this.attempt(context, config, callbacks);
  }

  abort(): void {
    this.stop();
    this.inner.abort();
  }

  destroy(): void {
    this.stop();
    this.inner.destroy();
  }

  getCacheAge(): number | null {
    return this.inner.getCacheAge?.() ?? null;
  }

  getResponseHeader(name: string): string | null {
    return this.inner.getResponseHeader?.(name) ?? null;
  }

  private fresh(): Inner {
    return new Hls.DefaultConfig.loader(this.config) as unknown as Inner;
  }

  private stop(): void {
    this.gone = true;
    open.delete(this);
    clearTimeout(this.timer);
  }

  private attempt(
    context: Context,
    config: LoaderConfiguration,
    cb: LoaderCallbacks<Context>,
  ): void {
    const url = delivery.onCurrent(context.url);
    const again = (delay: number, next = context) => {
      open.delete(this);
      this.inner.destroy();
      this.inner = this.fresh();
      this.timer = window.setTimeout(() => {
        if (!this.gone) this.attempt(next, config, cb);
      }, delay);
    };
    /** Only the first change of the server is made without a pause. */
    const elsewhere = () => {
      const pauses = this.failures - 1;
      void delivery.failed(url).then((found) => {
        if (!this.gone) again(found && pauses === 0 ? 0 : backoffMs(PAUSES, pauses));
      });
    };
    /** No new part in time: the stream pauses or the node hangs. */
    const unblock = async () => {
      const hasMoved =
        (await readiness(new URL(url).origin)) !== 'ready' && (await delivery.suspect(url));
      if (!this.gone)
        again(hasMoved ? 0 : backoffMs(PAUSES, 0), {
          ...context,
          url: withoutBlocking(context.url),
        });
    };
    /** A node may only be a few records behind, so it is asked once more. */
    const afterRefusal = () => {
      const leaves =
        this.refusals % REFUSALS_PER_NODE === 0 && delivery.count(delivery.channelOf(url)) > 1;
      if (leaves && this.mayGoOn(url)) elsewhere();
      else again(backoffMs(PAUSES, this.refusals - 1));
    };
    open.set(this, { player: this.config, repeat: () => again(0) });
    const patience = isBlocking(url)
      ? { ...config, loadPolicy: { ...config.loadPolicy, maxTimeToFirstByteMs: BLOCKED_MS } }
      : config;
    this.inner.load({ ...context, url }, patience, {
      ...cb,
      onSuccess: (response: LoaderResponse, stats, _context, details) => {
        open.delete(this);
        response.url = new URL(context.url, location.origin).href;
        cb.onSuccess(response, stats, context, details);
      },
      onError: (error, _context, details, stats) => {
        open.delete(this);
        const isGone = error.code === 0 || this.getResponseHeader('weir-stopping') !== null;
        // hls.js would wait until the browser is online, but a local node can return without that.
        if (isGone && (this.mayGoOn(url) || !navigator.onLine)) return elsewhere();
        if (error.code >= 500 && isBlocking(url)) return void unblock();
        if (error.code >= 500 && delivery.isAtRelay(url) && this.mayGoOn(url)) return elsewhere();
        if (error.code >= 500 && ++this.refusals <= REFUSALS_MAX) return afterRefusal();
        if (error.code === 403 && this.mayGoOn(url)) {
          return void delivery.refused(url).then((hasMoved) => {
            if (this.gone) return;
            if (hasMoved) again(0);
            else cb.onError(error, context, details, stats);
          });
        }
        if (mayBeLag(url, error.code) && this.lags++ < LAG_RETRIES) return again(LAG_DELAY_MS);
        cb.onError(error, context, details, stats);
      },
      onTimeout: (stats, _context, details) => {
        open.delete(this);
        if (isBlocking(url)) return void unblock();
        if (this.mayGoOn(url)) return elsewhere();
        cb.onTimeout(stats, context, details);
      },
    });
  }

  private mayGoOn(url: string): boolean {
    return (
      !this.gone &&
      ++this.failures < Math.min(FAILURES_MAX, delivery.count(delivery.channelOf(url)) * ROUNDS)
    );
  }
}
