// Keeps a connection below the server's limit of 50 requests a second. The server drops further
// ones unread, so its error does not tell which they were.

const WINDOW_MS = 1000;
const PER_WINDOW = 45;

export class Throttle {
  private readonly waiting: string[] = [];
  /** One for each request of the last second. */
  private readonly timers = new Set<ReturnType<typeof setTimeout>>();

  constructor(private readonly send: (text: string) => void) {}

  add(text: string): void {
    this.waiting.push(text);
    this.next();
  }

  /** Forgets what waits. */
  clear(): void {
    this.waiting.length = 0;
    this.timers.forEach((timer) => clearTimeout(timer));
    this.timers.clear();
  }

  private next(): void {
    const text = this.timers.size < PER_WINDOW ? this.waiting.shift() : undefined;
    if (text === undefined) return;
    const timer = setTimeout(() => {
      this.timers.delete(timer);
      this.next();
    }, WINDOW_MS);
    this.timers.add(timer);
    this.send(text);
  }
}
