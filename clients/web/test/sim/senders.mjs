// Models of both modes: what reaches a player over a line, and what its decisions change.
import { load } from '../load.mjs';
import { LADDER, varies } from './lines.mjs';

const { Commands } = await load('player/instant/commands.ts');

export const TICK = 0.05;
const PICTURES = 20; // in a second
const GROUP = 2 * PICTURES;
const KEY_WEIGHT = 6;
const SLIDE_KEY_WEIGHT = 100;
const PART = GROUP / 4;
const FILL = 'fill '.padEnd(4096, '.');

function bytesOf({ slides, joinsAt }, quality, picture) {
  const perGroup = (LADDER.find(({ name }) => name === quality).bitRate / 8) * (GROUP / PICTURES);
  const at = picture / PICTURES - joinsAt;
  const isSlide = slides && at >= slides.from && at < slides.to && varies(slides, quality);
  const [share, keyWeight] = isSlide ? [slides.share, SLIDE_KEY_WEIGHT] : [1, KEY_WEIGHT];
  return (share * perGroup * (picture % GROUP === 0 ? keyWeight : 1)) / (GROUP - 1 + keyWeight);
}

export const SEGMENT_S = GROUP / PICTURES;

/** Of a recording. */
export function segmentBytes({ slides }, quality, number) {
  const sizeOf = (picture) => bytesOf({ slides, joinsAt: 0 }, quality, number * GROUP + picture);
  return sizeOf(0) + (GROUP - 1) * sizeOf(1);
}

const keyBefore = (picture) => picture - (picture % GROUP);
const newestPicture = (line, now) => Math.floor((line.joinsAt + now) * PICTURES);

export class InstantSender {
  queue = [];
  queued = 0;
  travelling = [];
  requests = [];
  transfers = [];
  probe = []; // the texts that are still to be sent
  patience = 1;
  quality = LADDER[0].name;
  wanted = this.quality;

  constructor(line) {
    this.line = line;
    this.next = this.position = keyBefore(newestPicture(line, 0));
    const send = (text) => this.requests.push({ text, at: this.now + line.roundTrip / 2 });
    const probed = (transfer) => this.transfers.push(transfer);
    this.commands = new Commands(this.quality, { send, now: () => this.now }, { probed });
    this.commands.connected(3 * line.roundTrip);
  }

  apply(decision) {
    this.commands.apply(decision);
  }

  obey(text) {
    const [word, value, isUrgent] = text.split(' ');
    if (word === 'patience') this.patience = value / 1000;
    if (word === 'probe') {
      this.probe = ['probe', ...Array(Math.ceil(value / FILL.length)).fill(FILL), 'probed'];
    }
    if (word !== 'switch') return;
    this.probe = this.probe.filter((left) => left !== FILL);
    this.wanted = value;
    if (isUrgent && value !== this.quality) this.next = keyBefore(this.next);
  }

  nextMessage(newest) {
    if (newest - this.position > this.patience * PICTURES) this.next = keyBefore(newest);
    if (this.next > newest) {
      const text = this.probe.shift();
      return text && { text, bytes: text.length };
    }
    if (this.next % GROUP === 0 && this.wanted !== this.quality) {
      this.quality = this.wanted;
      return { text: `rendition ${this.quality}`, bytes: 0 };
    }
    const picture = this.next++;
    this.position = Math.max(this.position, this.next);
    return { start: picture / PICTURES, bytes: bytesOf(this.line, this.quality, picture) };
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
    const { commands } = this;
    while (this.requests[0]?.at <= now) this.obey(this.requests.shift().text);
    this.send(now);
    const arrivals = [];
    while (this.travelling[0]?.at <= now) {
      const { at, start, bytes, text } = this.travelling.shift();
      this.now = at;
      if (text) {
        commands.take(text);
        continue;
      }
      commands.count(bytes);
      this.loading = commands.rendition;
      arrivals.push({ at, start, end: start + 1 / PICTURES, bytes, timeline: 1 });
    }
    this.now = now;
    const transfers = this.transfers.splice(0);
    return { mode: 'instant', arrivals, transfers, loading: this.loading, queue: commands.queue };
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
    for (let picture = this.next; picture < end; picture++) {
      bytes += bytesOf(this.line, this.quality, picture);
    }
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
        seconds: request.seconds + line.timerError(),
        wait: line.roundTrip,
      });
    }
    if (!isComplete) return seen;
    const [start, end] = [this.next / PICTURES, request.end / PICTURES];
    seen.arrivals.push({ at: now, start, end, bytes: request.bytes, timeline: 1 });
    this.next = request.end;
    this.request = undefined;
    return seen;
  }
}
