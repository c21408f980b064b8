// A player's buffer without a decoder: a clock plays it.
const CATCH_UP_RATE = 1.1;

export const nowSeconds = () => performance.now() / 1000;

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
      const surplus = this.dry + seconds - now - this.margin;
      const gained = (this.rate(surplus) - 1) * seconds;
      this.dry += seconds - Math.min(gained, Math.max(0, surplus));
    } else {
      this.dry = now + this.margin;
    }
    if (this.dry > now + 3 * this.margin) this.dry = now + this.margin; // it jumps
  }

  /** The playback rate, with `surplus` more than the margin in the buffer. */
  rate(surplus) {
    return surplus > 0 ? CATCH_UP_RATE : 1;
  }

  /** The stalls since the last call, with one that still lasts. */
  takeStalls() {
    const lasting = nowSeconds() - this.dry;
    return [...this.stalls.splice(0), ...(lasting > 0 ? [lasting] : [])];
  }
}
