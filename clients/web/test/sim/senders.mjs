// Models of both modes: what reaches a player over a line, and what its decisions change.
import { LADDER } from './lines.mjs';

export const TICK = 0.05;
const PICTURES = 20; // in a second
const GROUP = 2 * PICTURES;
const KEY_WEIGHT = 6;
const PART = GROUP / 4;
const FILL_BYTES = 4096;

function bytesOf(quality, picture) {
  const perGroup = (LADDER.find(({ name }) => name === quality).bitRate / 8) * (GROUP / PICTURES);
  return (perGroup * (picture % GROUP === 0 ? KEY_WEIGHT : 1)) / (GROUP - 1 + KEY_WEIGHT);
}

const keyBefore = (picture) => picture - (picture % GROUP);
const newestPicture = (line, now) => Math.floor((line.joinsAt + now) * PICTURES);

export class InstantSender {
  queue = [];
  queued = 0;
  travelling = [];
  commands = [];
  fills = 0;
  quality = LADDER[0].name;
  decision = { quality: this.quality, distance: 0 };

  constructor(line) {
    this.line = line;
    this.next = this.position = keyBefore(newestPicture(line, 0));
  }

  apply(decision, now) {
    this.commands.push({ decision, at: now + this.line.roundTrip / 2 });
  }

  obey(decision) {
    if (decision.quality !== this.decision.quality) this.fills = 0;
    this.decision = decision;
    if (decision.isUrgent && decision.quality !== this.quality) this.next = keyBefore(this.next);
    if (decision.probeBytes === 0 || this.fills > 0) return;
    this.queue.push({ opensProbe: true, bytes: 0, left: 0 });
    this.fills = Math.ceil(decision.probeBytes / FILL_BYTES);
  }

  nextMessage(newest) {
    const patience = Math.ceil(this.decision.distance) + 3;
    if (newest - this.position > patience * PICTURES) this.next = keyBefore(newest);
    if (this.next > newest) {
      return this.fills > 0 && { bytes: FILL_BYTES, endsProbe: --this.fills === 0 };
    }
    if (this.next % GROUP === 0) this.quality = this.decision.quality;
    const picture = this.next++;
    this.position = Math.max(this.position, this.next);
    const { quality } = this;
    return { quality, start: picture / PICTURES, bytes: bytesOf(quality, picture) };
  }

  send(now) {
    const bytesPerSecond = this.line.rate(now) / 8;
    for (let room = bytesPerSecond * TICK; ;) {
      while (this.queued < this.line.queueBytes) {
        const message = this.nextMessage(newestPicture(this.line, now));
        if (!message) break;
        message.left = message.bytes;
        this.queue.push(message);
        this.queued += message.bytes;
      }
      const [first] = this.queue;
      if (!first || room === 0) return;
      const sent = Math.min(room, first.left);
      room -= sent;
      first.left -= sent;
      if (first.left > 0) return;
      this.queued -= first.bytes;
      first.at = now + TICK - room / bytesPerSecond + this.line.roundTrip / 2;
      this.travelling.push(this.queue.shift());
    }
  }

  observe(now) {
    while (this.commands[0]?.at <= now) this.obey(this.commands.shift().decision);
    this.send(now);
    const seen = { mode: 'instant', arrivals: [], transfers: [] };
    while (this.travelling[0]?.at <= now) {
      const { at, start, bytes, quality, opensProbe, endsProbe } = this.travelling.shift();
      if (opensProbe) this.probe = { at, bytes: 0 };
      if (this.probe) this.probe.bytes += bytes;
      if (this.probe && (endsProbe || at - this.probe.at > 1)) {
        seen.transfers.push({ bytes: this.probe.bytes, seconds: at - this.probe.at });
        this.probe = undefined;
        this.fills = 0;
      }
      if (!quality) continue;
      this.loading = quality;
      seen.arrivals.push({ at, start, end: start + 1 / PICTURES, bytes, quality, timeline: 1 });
    }
    seen.loading = this.loading;
    return seen;
  }
}

/** One request at a time, as hls.js loads. */
export class HlsSender {
  quality = LADDER[0].name;
  decision = { quality: this.quality };

  constructor(line) {
    this.line = line;
  }

  apply(decision) {
    this.next ??= keyBefore(newestPicture(this.line, -decision.distance));
    this.decision = decision;
    if (!decision.isUrgent || decision.quality === this.quality) return;
    this.request = undefined;
    this.next = keyBefore(this.next);
  }

  nextRequest(now) {
    if (this.next === undefined) return undefined;
    const isKey = this.next % GROUP === 0;
    const end = this.next + (isKey && this.decision.loadsSegments ? GROUP : PART);
    if (isKey) this.quality = this.decision.quality;
    if (end > newestPicture(this.line, now)) return undefined;
    let bytes = 0;
    for (let picture = this.next; picture < end; picture++) bytes += bytesOf(this.quality, picture);
    return { end, bytes, loaded: 0, seconds: 0, reported: 0, first: now + this.line.roundTrip };
  }

  observe(now) {
    const request = (this.request ??= this.nextRequest(now));
    const { quality, line } = this;
    const parts = { part: PART / PICTURES, holdBack: 1.5, isAtRelay: false };
    const seen = { mode: 'hls', loading: quality, arrivals: [], transfers: [], parts };
    const rate = line.rate(now) / 8;
    if (!request || now < request.first || request.loaded + rate === 0) return seen;
    const seconds = Math.min(TICK, (request.bytes - request.loaded) / rate);
    request.loaded += seconds * rate;
    request.seconds += seconds;
    const isComplete = request.loaded > request.bytes - 1;
    if (isComplete || request.seconds - request.reported > 0.6) {
      request.reported = request.seconds;
      seen.transfers.push({
        bytes: request.loaded,
        seconds: request.seconds,
        wait: line.roundTrip,
      });
    }
    if (!isComplete) return seen;
    const [start, end] = [this.next / PICTURES, request.end / PICTURES];
    seen.arrivals.push({ at: now, start, end, bytes: request.bytes, quality, timeline: 1 });
    this.next = request.end;
    this.request = undefined;
    return seen;
  }
}
