// The WebSocket protocol of vosk-server: a configuration, then one answer for each piece of sound.
import { once } from 'node:events';
import WebSocket from 'ws';

const TIMEOUT_MS = 30_000;

export interface Answer {
  /** The sentence so far. Without it, the sentence is finished. */
  partial?: string;
  /** Times are seconds of all the sound that was sent. */
  result?: { word: string; start: number; end: number }[];
}

export class Vosk {
  private readonly closed = new AbortController();

  private constructor(private readonly socket: WebSocket) {
    socket.on('close', () => this.closed.abort()).on('error', () => this.closed.abort());
  }

  static async connect(url: string, sampleRate: number): Promise<Vosk> {
    const socket = new WebSocket(url, { handshakeTimeout: TIMEOUT_MS });
    await once(socket, 'open');
    socket.send(JSON.stringify({ config: { sample_rate: sampleRate, words: true } }));
    return new Vosk(socket);
  }

  async recognise(samples: Buffer): Promise<Answer> {
    const timer = setTimeout(() => this.close(), TIMEOUT_MS);
    this.socket.send(samples);
    try {
      const [message] = await once(this.socket, 'message', { signal: this.closed.signal });
      return JSON.parse(String(message)) as Answer;
    } catch (cause) {
      throw new Error('the recogniser has stopped answering', { cause });
    } finally {
      clearTimeout(timer);
    }
  }

  close(): void {
    this.socket.terminate();
  }
}
