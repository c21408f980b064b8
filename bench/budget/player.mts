// An LL-HLS player with ABR on a limited connection. It counts frames, and decodes nothing.
import { gunzipSync } from 'node:zlib';
import { connect } from '../../bench/relay/http.mjs';
import { sleep } from '../../tests/e2e/lib/cluster.mjs';
import { measure, tracksOf } from '../../tests/e2e/players/fmp4.mjs';
import { type Part, type Segment, segmentsOf, type Variant, variantsOf } from './playlists.mjs';

const SAFETY = 0.8; // the share of the estimated bandwidth that a variant may take
const ABANDON_MS = 3000; // of transfer for one segment
const SILENCE_MS = 6000;
const AVOID_MS = 10_000; // a variant that has failed
const RETRY_MS = 200;
const BEHIND_MAX = 2; // segments; a player that is later jumps to the newest one
const FLUENT_FPS = 20; // an overloaded worker sends only keyframes

interface Response {
  status: number;
  headers: Record<string, string | undefined>;
  body: Buffer;
}

interface Track {
  width?: number;
  samples: number;
}

/** Since the player's start. */
export interface Received {
  bytes: number;
  fluentSeconds: number;
}

/** The variant, or the master playlist, does not work at present. */
class RequestFailed extends Error {}

let addresses = 0;

/** Weir tells viewers apart by their addresses. */
export function newAddress(): string {
  const number = addresses++;
  return `127.1.${Math.floor(number / 250)}.${1 + (number % 250)}`;
}

export class Player {
  readonly received: Received = { bytes: 0, fluentSeconds: 0 };
  private readonly address = newAddress();
  private readonly avoidedUntil = new Map<string, number>();
  private connection;
  private variants: Variant[] = [];
  private masterAt = -Infinity;
  private estimateKbit?: number;
  private nextNumber?: number;
  private listed?: { variant: string; segments: Segment[] };
  private init?: { uri: string; tracks: Track[] };
  private isOver = false;

  constructor(
    private readonly origin: string,
    readonly channel: string,
    readonly kbit: number,
  ) {
    this.connection = connect(origin, this.address);
  }

  async run(): Promise<void> {
    while (!this.isOver) {
      let variant;
      try {
        variant = await this.choose();
        await this.playSegment(variant);
      } catch (error) {
        if (!(error instanceof RequestFailed)) throw error;
        if (variant) this.avoidedUntil.set(variant.uri, performance.now() + AVOID_MS);
        this.listed = undefined;
        await sleep(RETRY_MS);
      }
    }
  }

  stop(): void {
    this.isOver = true;
    this.connection.close();
  }

  private async get(uri: string): Promise<Buffer> {
    const giveUp = setTimeout(() => {
      this.connection.close();
      this.connection = connect(this.origin, this.address);
    }, SILENCE_MS);
    const path = uri.startsWith('/') ? uri : `/hls/${this.channel}/${uri}`;
    const { status, headers, body } = (await this.connection.get(path)) as Response;
    clearTimeout(giveUp);
    if (status !== 200) throw new RequestFailed(`${path} got ${status}`);
    return headers['content-encoding'] === 'gzip' ? gunzipSync(body) : body;
  }

  private usable(): Variant[] {
    return this.variants.filter(({ uri }) => (this.avoidedUntil.get(uri) ?? 0) < performance.now());
  }

  private bestFitting(): Variant | undefined {
    return this.usable().find(({ kbit }) => kbit <= SAFETY * (this.estimateKbit ?? Infinity));
  }

  /** Only a player that has nothing to play loads the master playlist again. */
  private async choose(): Promise<Variant> {
    if (!this.bestFitting() && performance.now() > this.masterAt + AVOID_MS) {
      this.variants = variantsOf(String(await this.get('master.m3u8')));
      this.masterAt = performance.now();
    }
    const variant = this.bestFitting() ?? this.usable().at(-1);
    if (!variant) throw new RequestFailed('all variants have failed');
    return variant;
  }

  private async list(variant: Variant, query = ''): Promise<Segment[]> {
    const separator = variant.uri.includes('?') ? '&' : '?';
    const playlist = await this.get(query ? variant.uri + separator + query : variant.uri);
    this.listed = { variant: variant.uri, segments: segmentsOf(String(playlist)) };
    return this.listed.segments;
  }

  /** The segment after the one before, unless the player is far behind. */
  private numberToPlay(segments: Segment[]): number {
    const withParts = segments.filter(({ parts }) => parts.length > 0).map(({ number }) => number);
    if (withParts.length === 0) throw new RequestFailed('the playlist has no parts');
    const newest = Math.max(...withParts);
    const oldest = Math.max(withParts[0], newest - BEHIND_MAX);
    return this.nextNumber !== undefined && this.nextNumber >= oldest ? this.nextNumber : newest;
  }

  /** The parts of one segment, as they appear. */
  private async *partsOf(variant: Variant): AsyncGenerator<Part> {
    let segments =
      this.listed?.variant === variant.uri ? this.listed.segments : await this.list(variant);
    const number = this.numberToPlay(segments);
    this.nextNumber = number + 1;
    for (let index = 0; ; index++) {
      const find = () => segments.find((segment) => segment.number === number);
      if (!find()?.parts[index] && !find()?.uri) {
        segments = await this.list(variant, `_HLS_msn=${number}&_HLS_part=${index}`);
      }
      const segment = find();
      if (!segment?.parts[index]) return;
      if (this.init?.uri !== segment.init) {
        this.init = { uri: segment.init, tracks: tracksOf(await this.get(segment.init)) };
      }
      yield segment.parts[index];
    }
  }

  private count(part: Part, bytes: Buffer): void {
    const tracks: Track[] = measure(bytes, this.init?.tracks);
    const frames = tracks.find(({ width }) => width !== undefined)?.samples ?? 0;
    this.received.bytes += bytes.length;
    if (frames >= FLUENT_FPS * part.seconds) this.received.fluentSeconds += part.seconds;
  }

  /** The bytes arrive at once, so it waits for as long as its connection would need. */
  private async playSegment(variant: Variant): Promise<void> {
    let leftMs = ABANDON_MS;
    for await (const part of this.partsOf(variant)) {
      const bytes = await this.get(part.uri);
      const transferMs = (8 * bytes.length) / this.kbit;
      await sleep(Math.min(transferMs, leftMs));
      leftMs -= transferMs;
      if (leftMs < 0) {
        this.listed = undefined;
        break;
      }
      this.count(part, bytes);
    }
    // Each segment moves the estimate half of the way, so the player passes other variants.
    this.estimateKbit = Math.sqrt((this.estimateKbit ?? variant.kbit / SAFETY) * this.kbit);
  }
}
