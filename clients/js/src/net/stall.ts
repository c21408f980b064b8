// Times the search for a better server while the one in use delivers nothing.
//
//   delivering --begin--> stalled: round 0, round 1, ... after growing pauses --end--> delivering
import { backoffMs, type Backoff } from './backoff.js';

export interface Round {
  /** From 0. */
  number: number;
  /** The server whose turn it is. Each stall begins at a random one, which spreads a crowd. */
  choose(servers: string[]): string | undefined;
  /** The stall has ended, or another round has changed the connection. */
  isOutdated(): boolean;
}

export class Stall {
  private timer: ReturnType<typeof setTimeout> | undefined;
  private generation = 0;

  /** A round does not wait for the one before it, so a server that hangs costs no time. */
  constructor(
    private readonly pauses: Backoff,
    private readonly search: (round: Round) => Promise<void>,
  ) {}

  /** Does nothing during a stall. */
  begin(): void {
    if (this.timer === undefined) this.schedule(0, Math.random());
  }

  /** Only delivery ends the stall, so the pauses keep growing if no server is better. */
  reconnected(): void {
    this.generation++;
  }

  end(): void {
    clearTimeout(this.timer);
    this.timer = undefined;
    this.generation++;
  }

  private schedule(number: number, start: number): void {
    const run = () => {
      const { generation } = this;
      this.schedule(number + 1, start);
      void this.search({
        number,
        choose: (servers) =>
          servers[(Math.floor(start * servers.length) + number) % servers.length],
        isOutdated: () => generation !== this.generation,
      });
    };
    this.timer = setTimeout(run, backoffMs(this.pauses, number));
  }
}
