// Reads a live channel's sound, and sends its cues.
import { execFile } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';

export const SAMPLE_RATE = 16_000;
const RELOAD_MS = 300;
const TIMEOUT_MS = 15_000;

export interface Cue {
  id: string;
  text: string;
  start_ms?: number;
  end_ms?: number;
}

interface Segment {
  uri: string;
  init: string;
  dateMs: number;
}

/** Trying again does not help. */
export class Refusal extends Error {}

function segmentsOf(playlist: string): Segment[] {
  const segments: Segment[] = [];
  let [init, dateMs, seconds, isGap] = ['', 0, 0, false];
  for (const line of playlist.trim().split('\n')) {
    const value = line.slice(line.indexOf(':') + 1);
    if (line.startsWith('#EXT-X-MAP:')) init = value.split('"')[1];
    if (line.startsWith('#EXT-X-PROGRAM-DATE-TIME:')) dateMs = Date.parse(value);
    if (line.startsWith('#EXTINF:')) seconds = parseFloat(value);
    if (line === '#EXT-X-GAP') isGap = true;
    if (line.startsWith('#')) continue;
    if (!isGap) segments.push({ uri: line, init, dateMs });
    dateMs += 1000 * seconds;
    isGap = false;
  }
  return segments;
}

/** To mono with 16 bits. */
async function decode(mp4: Buffer): Promise<Buffer> {
  const args = `-v error -f mp4 -i - -vn -ac 1 -ar ${SAMPLE_RATE} -f s16le -`.split(' ');
  const ffmpeg = promisify(execFile)('ffmpeg', args, { encoding: 'buffer' });
  ffmpeg.child.stdin?.on('error', () => undefined).end(mp4); // its exit status has the error
  return (await ffmpeg).stdout;
}

export class Channel {
  constructor(
    private readonly site: string,
    private readonly name: string,
    private readonly token: string,
  ) {}

  /** From the newest segment to the end of the broadcast. */
  async *sound(): AsyncGenerator<{ dateMs: number; samples: Buffer }> {
    const master = await this.file('master.m3u8');
    const rendition = master.includes('audio.m3u8') ? 'audio' : 'source';
    let doneMs: number | undefined;
    for (;;) {
      const playlist = String(await this.file(`${rendition}.m3u8`));
      const segments = segmentsOf(playlist);
      for (const { uri, init, dateMs } of doneMs === undefined ? segments.slice(-1) : segments) {
        if (dateMs <= (doneMs ?? 0)) continue;
        doneMs = dateMs + 20; // each playlist rounds its dates anew
        const files = await Promise.all([this.file(init), this.file(uri)]);
        yield { dateMs, samples: await decode(Buffer.concat(files)) };
      }
      if (playlist.includes('#EXT-X-ENDLIST')) return;
      await sleep(RELOAD_MS);
    }
  }

  async send(language: string, cue: Cue): Promise<void> {
    const body = JSON.stringify({ language, ...cue });
    await this.request(`/api/channels/${this.name}/captions`, { method: 'POST', body });
  }

  private file(name: string): Promise<Buffer> {
    return this.request(`/hls/${this.name}/${name}`);
  }

  private async request(path: string, options?: RequestInit): Promise<Buffer> {
    const headers = { authorization: `Bearer ${this.token}` };
    const signal = AbortSignal.timeout(TIMEOUT_MS);
    const answer = await fetch(new URL(path, this.site), { ...options, headers, signal });
    const body = Buffer.from(await answer.arrayBuffer());
    if (answer.ok) return body;
    const Failure = [401, 403].includes(answer.status) ? Refusal : Error;
    throw new Failure(`${path}: ${answer.status} ${String(body).trim()}`);
  }
}
