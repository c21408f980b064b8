// What one player has shown and sounded.
import { segmentOf } from './marks.mjs';

export class Viewing {
  frames = [];
  tones = [];
  lines = new Set();
  errors = [];
  /** The player has stopped by itself, at the end or after an error. */
  isOver = false;
  /** The first wait that timed out. */
  missed = undefined;

  constructor(player) {
    this.player = player;
  }

  see(frame, lines) {
    if (frame === undefined) return;
    if (frame !== this.frames.at(-1)) this.frames.push(frame);
    this.lines.add(lines);
  }

  hear(tone) {
    if (tone !== this.tones.at(-1)) this.tones.push(tone);
  }

  get segments() {
    return [...new Set(this.frames.map(segmentOf))];
  }

  toString() {
    const runs = [];
    for (const frame of this.frames) {
      const run = runs.at(-1);
      if (run && frame > run[1] && frame - run[1] < 10) run[1] = frame;
      else runs.push([frame, frame]);
    }
    const facts = [
      `${this.frames.length} frames (${runs.map((run) => run.join('-')).join(' ')})`,
      `${[...this.lines].join(' and ') || 'no'} lines`,
      `tones ${this.tones.join('') || 'none'}`,
      this.isOver ? 'stopped' : 'still open',
      ...this.errors.slice(0, 2),
    ];
    return `${this.player}: ${facts.join(', ')}`;
  }
}
