// Plays a simulated recording with hls.js's own ABR controller.
import { EventEmitter } from 'node:events';
import Hls, { AttrList, Events, Fragment, Level } from 'hls.js';
import { LADDER, TROUBLE } from './lines.mjs';
import { segmentBytes, SEGMENT_S } from './senders.mjs';

const TICK = 0.1; // as hls.js's check of a slow load
const BUFFER_MAX_S = 40;
const SECONDS = TROUBLE.to + 90;
const ignore = () => undefined;

function levelOf({ name, bitRate, average = bitRate }) {
  const attrs = new AttrList({ 'AVERAGE-BANDWIDTH': String(Math.round(average)) });
  const level = new Level({ name, url: name, bitrate: bitRate, attrs });
  level.details = { live: false, averagetargetduration: SEGMENT_S };
  return level;
}

/** What the controller uses of an Hls object. */
class Player {
  events = new EventEmitter();
  config = { ...Hls.DefaultConfig, abrEwmaDefaultEstimate: 5e6, useMediaCapabilities: false };
  logger = new Proxy({}, { get: () => ignore });
  media = { playbackRate: 1, readyState: 4 };
  mainForwardBufferInfo = { len: 0 };
  allAudioTracks = [];
  autoLevelEnabled = true;
  minAutoLevel = 0;

  constructor(ladder) {
    this.levels = ladder.slice(0, -1).map(levelOf).reverse();
    this.maxAutoLevel = this.firstLevel = this.loadLevel = this.levels.length - 1;
    this.abr = new Hls.DefaultConfig.abrController(this);
  }

  on(event, listener, context) {
    this.events.on(event, listener.bind(context));
  }

  trigger(event, data) {
    this.events.emit(event, event, data);
  }

  get bandwidthEstimate() {
    return this.abr.bwEstimator.getEstimate();
  }

  set bandwidthEstimate(rate) {
    this.abr.resetEstimator(rate);
  }

  set nextLoadLevel(level) {
    this.loadLevel = this.abr.nextAutoLevel = level;
  }
}

function request(hls, line, sn, now) {
  const level = (hls.loadLevel = hls.abr.nextAutoLevel);
  const frag = Object.assign(new Fragment('main', ''), { sn, level, duration: SEGMENT_S });
  frag.abortRequests = () => (frag.stats.aborted = true);
  frag.stats.total = Math.round(segmentBytes(line, hls.levels[level].name, sn));
  Object.assign(frag.stats.loading, { start: 1000 * now, first: 1000 * (now + line.roundTrip) });
  hls.trigger(Events.FRAG_LOADING, { frag });
  return frag;
}

/** Loads for one tick. True: the segment is complete. */
function receive({ stats }, line, now) {
  const from = Math.max(now, stats.loading.first / 1000);
  const bytesPerSecond = line.rate(now) / 8;
  const end = from + (stats.total - stats.loaded) / bytesPerSecond;
  stats.loaded += Math.max(0, now + TICK - from) * bytesPerSecond;
  if (stats.loaded < stats.total) return false;
  stats.loaded = stats.total;
  stats.loading.end = stats.parsing.end = 1000 * (end + line.timerError());
  return true;
}

/** Replaces the clock and the timer that hls.js uses. `prepare` gets the player. */
export function watchRecording(line, prepare) {
  let [now, sn, frag, check] = [0, 0, undefined, ignore];
  Object.defineProperty(performance, 'now', { value: () => 1000 * now, configurable: true });
  globalThis.self = {
    performance,
    setInterval: (callback) => ((check = callback), 1),
    clearInterval: () => (check = ignore),
  };
  globalThis.navigator ??= {};
  const hls = new Player(line.ladder);
  const buffer = hls.mainForwardBufferInfo;
  const seen = { stalled: 0, switches: 0, recovery: 0 };
  prepare(hls);
  for (let level; now < SECONDS; now += TICK) {
    check();
    if (frag?.stats.aborted) frag = undefined;
    if (buffer.len < BUFFER_MAX_S) frag ??= request(hls, line, sn, now);
    if (frag && receive(frag, line, now)) {
      buffer.len += SEGMENT_S;
      hls.trigger(Events.FRAG_LOADED, { frag });
      hls.trigger(Events.FRAG_BUFFERED, { frag });
      seen.switches += frag.level !== (level ?? frag.level);
      [level, frag, sn] = [frag.level, undefined, sn + 1];
      if (hls.levels[level].name !== LADDER[0].name) seen.recovery = Math.max(0, now - TROUBLE.to);
    }
    if (sn > 0 && buffer.len === 0) seen.stalled += TICK;
    buffer.len = Math.max(0, buffer.len - TICK);
  }
  delete performance.now;
  return seen;
}
