// hls.js weighs each segment by its loading time. After a slow period, small segments would need
// many minutes to raise its bandwidth estimate, and would keep a recording in a low quality.
import type Hls from 'hls.js';
import { Events } from 'hls.js';

const SEGMENTS_KEPT = 3;
const OUTDATED_FACTOR = 1.5;

export function renewOutdatedEstimate(hls: Hls): void {
  let rates = [0];
  let roundTripMs = Infinity;
  hls.on(Events.FRAG_BUFFERED, (_event, { frag }) => {
    const { loaded, loading } = frag.stats;
    if (String(frag.type) !== 'main' || frag.sn === 'initSegment' || loading.end === 0) return;
    // TLS may deliver a small response at once, so its time is not counted from its first byte.
    roundTripMs = Math.min(roundTripMs, loading.first - loading.start);
    const ms = Math.max(1, loading.end - loading.start - roundTripMs);
    rates = [...rates, (8000 * loaded) / ms].slice(-SEGMENTS_KEPT);
    const proven = Math.min(...rates);
    if (proven > OUTDATED_FACTOR * hls.bandwidthEstimate) hls.bandwidthEstimate = proven;
  });
}
