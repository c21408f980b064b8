// Presses on the picture. A mouse plays and pauses, and its double click toggles full screen.
// A finger shows and hides the controls, and its double tap on a side skips.
import { h, icon, replace } from '../../app/dom';
import { number } from '../../app/format';
import { t } from '../../text';
import { toggleFull } from '../full_screen';
import { SEEK_S } from '../seek_bar';
import { SERIES_MS, sideOf, Taps, type Side } from './taps';

const DOUBLE_MS = 220; // a second click within it makes a double click of both

export interface Target {
  /** Closes a menu that does not contain `pressed`. True: there was one. */
  leaveMenu(pressed: Node): boolean;
  areShown(): boolean;
  show(): void;
  hide(): void;
  togglePlay(): void;
  /** False: the video has nothing more in that direction. */
  skip(seconds: number): boolean;
}

interface Press {
  isTouch: boolean;
  /** `spent`: it has closed a menu, and does nothing else. */
  kind: 'picture' | 'control' | 'spent';
  side: Side;
  atMs: number;
  wereShown: boolean;
}

export class Gestures {
  /** Says how far the taps of one series have skipped. */
  readonly feedback = h('div', { class: 'skipped', 'aria-hidden': 'true', hidden: true });
  private readonly taps = new Taps();
  private press: Press | undefined;
  private clickTimer: number | undefined;
  private feedbackTimer: number | undefined;
  private hasToggled = false; // the first click of what may become a double click has acted

  constructor(
    private readonly element: HTMLElement,
    private readonly video: HTMLVideoElement,
    private readonly target: Target,
  ) {
    element.addEventListener('pointerdown', (e) => this.onPress(e), { capture: true });
    element.addEventListener('click', (e) => this.onClick(e), { capture: true });
    video.addEventListener('dblclick', () => this.onDoubleClick());
  }

  /** A click that still waits must not act on the next source. */
  cancel(): void {
    clearTimeout(this.clickTimer);
  }

  private onPress(e: PointerEvent): void {
    const at = e.target as Element;
    const { left, width } = this.element.getBoundingClientRect();
    const press: Press = {
      isTouch: e.pointerType !== 'mouse',
      kind: 'control',
      side: sideOf((e.clientX - left) / width),
      atMs: e.timeStamp,
      wereShown: this.target.areShown(),
    };
    const isSecond = press.isTouch && this.taps.continues(press.side, press.atMs);
    if (this.target.leaveMenu(at)) press.kind = 'spent';
    else if (at === this.video || (isSecond && !at.matches('input'))) press.kind = 'picture';
    this.press = press;
    // Controls that appeared under a finger now would take its tap.
    if (!press.isTouch || press.kind !== 'picture') this.target.show();
  }

  private onClick(e: MouseEvent): void {
    const { press } = this;
    if (!press || press.kind === 'control' || e.detail === 0) return; // 0: by keyboard
    e.stopPropagation();
    if (press.kind === 'spent') return;
    if (press.isTouch) return this.onTap(press);
    if (e.detail > 1) return;
    this.hasToggled = false;
    this.clickTimer = window.setTimeout(() => {
      this.hasToggled = true;
      this.target.togglePlay();
    }, DOUBLE_MS);
  }

  private onDoubleClick(): void {
    if (this.press?.isTouch) return;
    clearTimeout(this.clickTimer);
    if (this.hasToggled) this.target.togglePlay();
    this.hasToggled = false;
    toggleFull();
  }

  private onTap({ side, atMs, wereShown }: Press): void {
    const skips = this.taps.add(side, atMs);
    if (skips === 0 && !wereShown) return this.target.show();
    this.target.hide();
    if (skips > 0 && this.target.skip(side * SEEK_S)) this.showSkipped(side, skips * SEEK_S);
  }

  private showSkipped(side: Side, seconds: number): void {
    const { feedback } = this;
    const text = h('span', {}, t.withUnit(number(seconds), t.seconds));
    replace(feedback, icon(side > 0 ? 'forward' : 'back'), text);
    feedback.classList.toggle('ahead', side > 0);
    feedback.hidden = false;
    clearTimeout(this.feedbackTimer);
    this.feedbackTimer = window.setTimeout(() => (feedback.hidden = true), SERIES_MS);
  }
}
