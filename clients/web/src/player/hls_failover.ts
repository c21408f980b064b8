// Notices that hls.js gets no live video, for failover.ts.
import type Hls from 'hls.js';
import { Events, type LevelDetails, type LoaderStats } from 'hls.js';
import * as delivery from '../net/delivery';
import { repeatOpenRequests } from '../net/loader';
import { Failover, type Reception } from './failover';
import { secondsAhead } from './playback';

const OVERDUE_MS = 500;
const FIRST_PLAYLIST_MS = 3000;
const BUFFER_MIN_S = 2.5; // a pause that a longer buffer hides is waited out

export class HlsFailover {
  private readonly failover = new Failover({
    reception: () => this.reception(),
    reconnect: () => repeatOpenRequests(this.hls.config),
  });
  /** No new video arrives, or not even a first playlist. */
  isOverdue = false;
  private unlistedMs = 0;
  private silentMs = 0;
  private loadedBytes = 0;

  constructor(private readonly hls: Hls) {
    hls.on(Events.FRAG_LOADED, (_event, { frag }) => {
      if (String(frag.type) === 'main') this.reset();
    });
    hls.on(Events.DESTROYING, () => this.reset());
  }

  /** Time is counted in calls, so that a page that slept is not mistaken for a silent server. */
  tick(intervalMs: number): void {
    const { media, latestLevelDetails: details, loadingEnabled } = this.hls;
    const bytes = this.request?.loaded ?? 0;
    const isReceiving = bytes > this.loadedBytes;
    this.loadedBytes = bytes;
    if (!media || media.paused || !details?.live || !loadingEnabled || isReceiving) {
      this.reset();
      this.unlistedMs = details || media?.paused ? 0 : this.unlistedMs + intervalMs;
      this.isOverdue = this.unlistedMs > FIRST_PLAYLIST_MS;
      return;
    }
    this.silentMs += intervalMs;
    const isOverdue = this.silentMs > this.stepMs(details) + OVERDUE_MS;
    if (!isOverdue || secondsAhead(media) >= BUFFER_MIN_S) return;
    this.failover.begin();
    this.isOverdue = true;
  }

  private reset(): void {
    this.silentMs = 0;
    this.isOverdue = false;
    this.failover.end();
  }

  /** The open one for a part or a segment. */
  private get request(): LoaderStats | undefined {
    const stats = this.hls.inFlightFragments.main.frag?.loader?.stats;
    return stats?.loading.end === 0 ? stats : undefined;
  }

  /** The usual time between two loads. */
  private stepMs({ partTarget, targetduration }: LevelDetails): number {
    return 1000 * (this.hls.lowLatencyMode && partTarget > 0 ? partTarget : targetduration);
  }

  private reception(): Reception | undefined {
    const { latestLevelDetails: details, lowLatencyMode } = this.hls;
    const last = details?.fragments[details.fragments.length - 1];
    if (!details || !last?.programDateTime) return undefined;
    const listed = last.programDateTime + 1000 * (details.edge - last.start);
    const unrequestedMs = lowLatencyMode ? 0 : this.stepMs(details);
    // A server may list video that it can't deliver.
    const awaitsMedia = this.request !== undefined;
    return {
      playlist: details.url,
      origin: delivery.origin(delivery.channelOf(details.url)),
      position: awaitsMedia ? -Infinity : listed + unrequestedMs,
      mayBeCongested: awaitsMedia,
    };
  }
}
