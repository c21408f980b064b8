// A player's buffer without a decoder: a clock plays it.
const CATCH_UP = 0.1; // faster than the clock, while more than the margin is buffered

const nowSeconds = () => performance.now() / 1000;

export class Playback {
  /** The player tries to have `margin` seconds in its buffer when new media has come. */
  constructor(margin) {
    this.margin = margin;
    this.stalls = []; // seconds
    this.dry = undefined; // when the buffer will be empty
  }

  /** That many seconds of new media have come. */
  got(seconds) {
    const now = nowSeconds();
    if (now > this.dry) this.stalls.push(now - this.dry);
    if (now <= this.dry) {
      const surplus = Math.max(0, this.dry + seconds - now - this.margin);
      this.dry += seconds - Math.min(CATCH_UP * seconds, surplus);
    } else {
      this.dry = now + this.margin;
    }
    if (this.dry > now + 3 * this.margin) this.dry = now + this.margin; // it jumps
  }

  /** The stalls since the last call, with one that still lasts. */
  takeStalls() {
    const lasting = nowSeconds() - this.dry;
    return [...this.stalls.splice(0), ...(lasting > 0 ? [lasting] : [])];
  }
}
