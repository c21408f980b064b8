// An LL-HLS viewer at a relay whose buffer follows the page's own code.
import { load } from '../../clients/web/test/load.mjs';
import { nowSeconds, Playback } from '../lib/playback.mjs';
import { HlsViewer } from './viewers.mjs';

const { BEGINNING, control } = await load('player/control/controller.ts');

class PagePlayback extends Playback {
  state = BEGINNING;
  end = 0;

  got(seconds, { partTarget, partHoldBack }) {
    const now = nowSeconds();
    this.end += seconds;
    this.state = control(this.state, {
      now,
      mode: 'hls',
      ladder: [],
      transfers: [],
      arrivals: [{ at: now, end: this.end, bytes: 0, timeline: 0 }],
      buffer: seconds + Math.max(0, (this.dry ?? now) - now),
      hasStopped: now > this.dry,
      parts: { part: partTarget, holdBack: partHoldBack, isAtRelay: true },
    });
    this.margin = this.state.decision.distance;
    super.got(seconds);
  }

  rate() {
    return this.state.decision.speed;
  }
}

export class PageViewer extends HlsViewer {
  constructor(sites) {
    super(sites);
    this.playback = new PagePlayback();
  }
}
