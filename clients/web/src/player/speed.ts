// How fast recordings and clips play. The choice lasts until the page is loaded again.
import { h } from '../app/dom';
import { number } from '../app/format';
import { t } from '../text';
import { Menu, type Choice } from './menu';

const RATES = [0.5, 0.75, 1, 1.25, 1.5, 1.75, 2];

let chosen = 1;

const nameOf = (rate: number) => `${number(rate)}×`;

export class Speed {
  readonly button = h('button', {
    type: 'button',
    class: 'ib speed small num',
    title: t.speed,
    onclick: () => this.menu.toggle(),
  });
  readonly menu = new Menu(this.button);
  private shown: number | undefined;

  constructor(
    private readonly video: HTMLVideoElement,
    private readonly changed: () => void,
  ) {}

  /** Call it often: a new source resets the rate. `other` applies instead of the viewer's. */
  apply(isLive: boolean, other: number | undefined): void {
    this.button.hidden = isLive;
    if (isLive) return this.menu.close(); // live video sets its own rate, to keep its delay
    const rate = other ?? chosen;
    if (this.video.playbackRate !== rate) this.video.playbackRate = rate;
    if (rate !== this.shown) this.draw(rate);
  }

  choices(): Choice[] {
    return RATES.map((rate) => ({
      id: String(rate),
      name: nameOf(rate),
      isChosen: rate === this.shown,
      choose: () => {
        chosen = rate;
        this.changed();
      },
    }));
  }

  private draw(now: number): void {
    this.shown = now;
    this.button.textContent = nameOf(now);
    this.button.setAttribute('aria-label', `${t.speed}: ${nameOf(now)}`);
    this.menu.draw([{ name: t.speed, choices: this.choices() }]);
  }
}
