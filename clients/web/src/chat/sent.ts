// What the user has sent from this page. Up and Down bring it back, as in a shell.

const KEPT = 50;

export class SentLines {
  private lines: string[] = []; // the newest first
  private at = -1;

  add(line: string): void {
    this.lines = [line, ...this.lines.filter((each) => each !== line)].slice(0, KEPT);
    this.at = -1;
  }

  /** The next text for a box with `typed`. undefined: none, or a draft would be lost. */
  step(typed: string, direction: 'older' | 'newer'): string | undefined {
    if (typed === '') this.at = -1;
    else if (typed !== this.lines[this.at]) return undefined;
    const next = this.at + (direction === 'older' ? 1 : -1);
    if (next < -1 || next >= this.lines.length) return undefined;
    this.at = next;
    return this.lines[next] ?? '';
  }
}
