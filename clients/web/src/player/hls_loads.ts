// What hls.js loads of live video: the controller watches it, and chooses it.
import type Hls from 'hls.js';
import { Events, type FragLoadedData, type LoaderStats } from 'hls.js';
import type { Decision, Observation } from './control/types';
import { bufferEnd } from './playback';
import { Sightings } from './sightings';
import { renditionOf } from './variants';

const SLOW_MS = 600; // a longer response is reported while it lasts
const APPEND_MAX_MS = 400;
const NO_LEVEL = -1;

export class HlsLoads {
  readonly sightings = new Sightings();
  private discontinuity: number | undefined;
  private asked: { quality: string; isUrgent: boolean } | undefined;
  private reportedAt = 0;
  private lastLoad = { at: 0, duration: 0, endBefore: 0 };

  constructor(
    private readonly hls: Hls,
    private readonly refused: (rendition: string) => void,
  ) {
    hls.on(Events.FRAG_LOADED, (_event, loaded) => this.onLoaded(loaded));
  }

  get isReceiving(): boolean {
    return this.response !== undefined;
  }

  /** Seconds that have been loaded, and are on their way into the buffer. */
  get appending(): number {
    const { at, duration, endBefore } = this.lastLoad;
    const { media } = this.hls;
    const isPending = media && bufferEnd(media) === endBefore;
    return isPending && performance.now() - at < APPEND_MAX_MS ? duration : 0;
  }

  observe(isAtRelay: boolean): Omit<Observation, 'mode' | 'buffer'> {
    const { hls, response } = this;
    const now = performance.now();
    if (response && now - Math.max(this.reportedAt, response.loading.first) > SLOW_MS) {
      this.report(response, now);
    }
    const { partTarget, partHoldBack, targetduration } = hls.latestLevelDetails!;
    const part = partTarget || targetduration;
    const level = hls.levels[hls.inFlightFragments.main.frag?.level ?? hls.loadLevel];
    return {
      ...this.sightings.take(),
      loading: level && renditionOf(level.uri),
      parts: { part, holdBack: partHoldBack || 3 * part, isAtRelay },
    };
  }

  apply({ quality, isUrgent, distance, loadsSegments }: Decision): void {
    const { hls, asked } = this;
    hls.targetLatency = distance;
    hls.lowLatencyMode = !loadsSegments;
    // After errors, hls.js leaves a level by itself.
    if (asked && hls.manualLevel === NO_LEVEL) {
      this.asked = undefined;
      return this.refused(asked.quality);
    }
    if (quality === undefined) return;
    if (quality === asked?.quality && (asked.isUrgent || !isUrgent)) return;
    const level = hls.levels.findIndex(({ uri }) => renditionOf(uri) === quality);
    if (level === NO_LEVEL) return this.refused(quality);
    this.asked = { quality, isUrgent };
    if (level !== hls.manualLevel) hls.loadLevel = level;
    const loading = hls.inFlightFragments.main.frag?.level ?? level;
    if (!isUrgent || loading === level || !hls.media) return;
    // Otherwise hls.js would load the rest of the segment first.
    hls.stopLoad();
    hls.startLoad(hls.media.currentTime, true);
  }

  /** The one whose first bytes have come, and whose last have not. */
  private get response(): LoaderStats | undefined {
    const stats = this.hls.inFlightFragments.main.frag?.loader?.stats;
    const isOpen = stats && !stats.aborted && stats.loaded > 0 && stats.loading.end === 0;
    return isOpen ? stats : undefined;
  }

  private report({ loaded, loading }: LoaderStats, until: number): void {
    this.reportedAt = until;
    this.sightings.transferred({
      bytes: loaded,
      seconds: Math.max(1, until - loading.first) / 1000,
      wait: (loading.first - loading.start) / 1000,
    });
  }

  private onLoaded({ frag, part }: FragLoadedData): void {
    if (String(frag.type) !== 'main' || frag.sn === 'initSegment') return;
    const { end, duration, stats } = part ?? frag;
    const { media } = this.hls;
    if (media) this.lastLoad = { at: performance.now(), duration, endBefore: bufferEnd(media) };
    if (frag.cc !== this.discontinuity) this.sightings.restart();
    this.discontinuity = frag.cc;
    this.sightings.arrived(end, stats.loaded);
    // A request that was repeated at another node has no times.
    if (stats.loaded > 0 && stats.loading.end > 0) this.report(stats, stats.loading.end);
  }
}
