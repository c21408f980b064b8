// Chooses the controls' layout (controls.css) by the pointer and by the picture's size.
import { isTv } from '../../tv/mode';

const BAR_REM = 38; // a narrower picture has no room for all buttons in one bar
const ROOMY_REM = { bar: 46, compact: 30 };

export class Layout {
  private readonly coarse = matchMedia('(pointer: coarse)');
  private widthRem = Infinity;

  /** `changed` is called when `isCompact` has changed. */
  constructor(
    private readonly element: HTMLElement,
    private readonly changed: () => void,
  ) {
    new ResizeObserver(() => this.measure()).observe(element);
    this.coarse.addEventListener('change', () => this.apply());
  }

  /** Some TVs call their remote control a coarse pointer. */
  get isTouch(): boolean {
    return this.coarse.matches && !isTv.peek();
  }

  get isCompact(): boolean {
    return this.element.classList.contains('compact');
  }

  /** Call it in a new place: the observer reports too late to keep the buttons from moving. */
  measure(): void {
    const width = this.element.clientWidth;
    if (width === 0) return; // between two screens
    this.widthRem = width / parseFloat(getComputedStyle(document.documentElement).fontSize);
    this.apply();
  }

  private apply(): void {
    const was = this.isCompact;
    const is = this.isTouch || this.widthRem < BAR_REM;
    this.element.classList.toggle('compact', is);
    this.element.classList.toggle('roomy', this.widthRem >= ROOMY_REM[is ? 'compact' : 'bar']);
    if (is !== was) this.changed();
  }
}
