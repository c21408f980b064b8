// Decides when a connection is dead. Browsers delay the timers of background tabs by up to a
// minute, and a sleeping machine stops them. So the clock alone proves nothing: only a ping that
// stays unanswered does.

const QUIET_MS = 15_000;
const ANSWER_MS = 8000;
const LATE_MS = 2000;

export class Heartbeat {
  private timer: ReturnType<typeof setTimeout> | undefined;
  private due = 0;
  private isSecond = false; // the ping repeats one that a suspension may have hidden the answer to

  /** `ping` sends a ping; `dead` is called once, when its answer is overdue. */
  constructor(
    private readonly ping: () => void,
    private readonly dead: () => void,
  ) {
    this.expect();
  }

  /** Something arrived. */
  heard(): void {
    this.isSecond = false;
    this.wait(QUIET_MS, () => this.check());
  }

  /** Asks now: the machine may have slept, or the network may have changed. */
  check(): void {
    this.ping();
    this.expect();
  }

  stop(): void {
    clearTimeout(this.timer);
  }

  private expect(): void {
    this.wait(ANSWER_MS, () => {
      // A late timer means that the client was suspended. The answer may be waiting.
      if (Date.now() > this.due + LATE_MS && !this.isSecond) {
        this.isSecond = true;
        this.check();
      } else this.dead();
    });
  }

  private wait(ms: number, then: () => void): void {
    clearTimeout(this.timer);
    this.due = Date.now() + ms;
    this.timer = setTimeout(then, ms);
  }
}
