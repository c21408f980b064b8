// An LL-HLS viewer at a relay whose buffer follows the page's own code.
import { load } from '../../clients/web/test/load.mjs';
import { nowSeconds, Playback } from '../lib/playback.mjs';
import { HlsViewer } from './viewers.mjs';

const { HoldBack, playbackRate } = await load('player/hold_back.ts');

class PagePlayback extends Playback {
  got(seconds, partTimes) {
    this.holdBack ??= new HoldBack(partTimes, true);
    this.holdBack.arrived(seconds, nowSeconds(), true);
    this.margin = this.holdBack.target;
    super.got(seconds);
  }

  rate(surplus) {
    return playbackRate(surplus, this.holdBack.isRaised);
  }
}

export class PageViewer extends HlsViewer {
  constructor(sites) {
    super(sites);
    this.playback = new PagePlayback();
  }
}
