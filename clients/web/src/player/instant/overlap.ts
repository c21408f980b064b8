// The connection to a node that is about to stop. It delivers until its successor has caught up.
import { parseChunk, type Chunk } from './chunk';

export class Overlap {
  private isOpen = true;

  /** `time` is that of the last chunk which the socket has delivered. */
  constructor(
    private readonly socket: WebSocket,
    private readonly rendition: string,
    private time: number,
    deliver: (chunk: Chunk) => void,
  ) {
    socket.onclose = () => this.close();
    socket.onmessage = ({ data }: MessageEvent<ArrayBuffer | string>) => {
      if (typeof data === 'string') {
        if (data.startsWith('rendition ')) this.close();
        return;
      }
      const chunk = parseChunk(data);
      if (!chunk) return this.close();
      this.time = chunk.time;
      deliver(chunk);
    };
  }

  /** For each chunk of the successor, until the result is false: the player has this one. */
  covers(chunk: Chunk, rendition: string): boolean {
    // A key frame may begin another worker's output, which a closed socket has missed.
    const isCovered =
      rendition === this.rendition && chunk.time <= this.time && (this.isOpen || !chunk.isKey);
    if (!isCovered || chunk.time === this.time) this.close();
    return isCovered;
  }

  close(): void {
    this.isOpen = false;
    this.socket.onmessage = this.socket.onclose = null;
    this.socket.close();
  }
}
