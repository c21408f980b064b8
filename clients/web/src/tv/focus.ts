// Keeps the focus on a control. A remote control can't click to get it back.
import { effect } from '@preact/signals';
import { address } from '../app/router';
import { keep, recall } from '../app/visit';
import { steering } from './steering';
import {
  boxOf,
  controlNear,
  controlsIn,
  firstControl,
  frameOf,
  isShown,
  PICTURE,
  scopeOf,
} from './targets';

/** A screen may have the same link several times. */
interface Opened {
  href: string;
  index: number;
}

/** The link by which the user left the screen that has returned. */
let wanted: Opened | undefined;
/** Until the user presses a key, the focus moves on when a better control has been loaded. */
let provisional: Element | undefined;
/** Where the focus was, measured from the top of the page. */
let last: DOMRect | undefined;

export function hasLostFocus(): boolean {
  const at = document.activeElement;
  return !at || at.matches('body, main, dialog') || !isShown(at);
}

export function moveFocus(to: HTMLElement): void {
  to.focus({ preventScroll: true });
  if (to.matches('.top *') && !to.matches('.menu *')) return scrollTo(0, 0);
  const frame = to.matches('.menu *') ? to : (to.closest('.stage:not(.refused)') ?? frameOf(to));
  frame.scrollIntoView({ block: 'nearest', inline: 'nearest' });
}

const linksTo = (href: string) =>
  [...document.querySelectorAll<HTMLAnchorElement>('main a')].filter((a) => a.href === href);

function wantedLink(): HTMLElement | undefined {
  if (!wanted) return undefined;
  const links = linksTo(wanted.href);
  return links[wanted.index] ?? links[0];
}

/** After a change of the page. */
export function placeFocus(): void {
  const at = document.activeElement;
  const link = wantedLink();
  if (link) {
    provisional = link;
    if (link !== at) moveFocus(link);
    return;
  }
  if (at !== provisional && !hasLostFocus()) return;
  const near =
    last && !provisional && new DOMRect(last.x, last.y - scrollY, last.width, last.height);
  const to = near ? controlNear(near) : firstControl();
  if (!to || to === at) return;
  if (!near) provisional = to;
  // A countdown must stay in view, although the first control is below it.
  if (document.querySelector('main .stage')) to.focus({ preventScroll: true });
  else moveFocus(to);
}

/** For a page that has been scrolled without the focus. */
export function focusInView(): void {
  const isInView = (control: Element) => {
    const { top, bottom } = boxOf(control);
    return top >= 0 && bottom <= innerHeight;
  };
  const controls = controlsIn(scopeOf(null)).filter(
    (control) => control.matches(`main :not(${PICTURE} *)`) && isInView(control),
  );
  const to =
    controls.find((control) => control.matches(`.card a, .directory a, ${PICTURE}`)) ?? controls[0];
  to?.focus({ preventScroll: true });
}

function keepOpened({ target }: Event): void {
  const link = (target as Element).closest<HTMLAnchorElement>('main a');
  if (link) keep('opened', { href: link.href, index: linksTo(link.href).indexOf(link) });
}

function notePlace({ target }: Event): void {
  const { x, y, width, height } = boxOf(target as Element);
  const isControl = !(target as Element).matches('main');
  last = isControl ? new DOMRect(x, y + scrollY, width, height) : undefined;
}

function followScreens(): void {
  let before = '';
  address.subscribe((href) => {
    const { pathname, searchParams } = new URL(href);
    const screen = `${pathname} ${searchParams.get('q')}`;
    if (screen === before) return;
    before = screen;
    last = undefined;
    wanted = recall<Opened>('opened');
  });
}

export function keepFocus(): void {
  const accept = () => (wanted = provisional = undefined);
  for (const type of ['keydown', 'pointerdown']) addEventListener(type, accept, true);
  addEventListener('click', keepOpened, true);
  addEventListener('focusin', notePlace);
  followScreens();
  const observer = new MutationObserver(placeFocus);
  effect(() => {
    // A frame must not take the focus from the page around it.
    if (steering.value !== 'on' || window.top !== window) return undefined;
    observer.observe(document.body, {
      subtree: true,
      childList: true,
      attributeFilter: ['hidden'],
    });
    placeFocus();
    return () => observer.disconnect();
  });
}
