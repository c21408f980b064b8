// What an arrow does while the arrows move the focus.
import { closeWithEscape } from './back';
import { isTextField, movesCaret } from './fields';
import { focusInView, hasLostFocus, moveFocus, placeFocus } from './focus';
import { gap, isVertical, type Direction } from './geometry';
import { boxOf, controlsIn, MENU, nextControl, PICTURE, stageOf } from './targets';

const SLIDER = '[type=range], [role=slider]';
/** In a row of its own, so nobody needs to pass it sideways. */
export const SEEK_BAR = '.player:not(.compact) .seek *';
/** They need arrows for their value, but only after Enter: otherwise nobody could pass them. */
export const ADJUSTABLE = `${SLIDER}, [type^=date], [type=time]`;
/** These lists move by themselves, and leave the arrow alone at their ends. */
const LISTS = '.lines .message, .picker *, .cue-list *';
/** In heights of the window. Text between two controls is shown on the way. */
const LONGEST_JUMP = 0.75;

let adjusted: Element | undefined;
/** A link at the far end of a heading must not lead the focus out of its column. */
let passing: { link: Element; column: DOMRect } | undefined;

export function toggleAdjusting(element: Element): void {
  const end = () => {
    adjusted?.removeAttribute('data-adjusted');
    adjusted = undefined;
  };
  if (adjusted === element) return end();
  adjusted = element;
  element.setAttribute('data-adjusted', '');
  element.addEventListener('blur', end, { once: true });
}

export const isAdjusting = () => adjusted !== undefined;

/** Whether a list such as the chat has more to show. */
function scrolls(element: Element, direction: Direction): boolean {
  if (!isVertical(direction) || getComputedStyle(element).overflowY !== 'auto') return false;
  const { scrollTop, scrollHeight, clientHeight } = element;
  return (direction === 'Up' ? scrollTop : scrollHeight - clientHeight - scrollTop) > 1;
}

/** Whether the focused element gets the arrow. */
export function keepsArrow(at: Element, direction: Direction): boolean {
  if (at === adjusted) return !isVertical(direction) || !at.matches(SLIDER);
  if (at.matches(`${PICTURE}, ${SEEK_BAR}`)) return !isVertical(direction);
  return isTextField(at) ? movesCaret(at, direction) : scrolls(at, direction);
}

/** Whether the focused element gets the arrow first, and may pass it on. */
export const triesArrow = (at: Element) => at.matches(`${LISTS}, [aria-autocomplete=list]`);

const PLAY = '.ctl .row button';
/** These wait for a response: a countdown to another channel, or a video without sound. */
const URGENT = '.onward button, .unmute';

const controlOf = (stage: Element, selector: string) =>
  controlsIn(stage).find((control) => control.matches(selector));

/** Where the focus goes from the picture. */
export function firstButtonOf(picture: Element): HTMLElement | undefined {
  const stage = stageOf(picture)!;
  return controlOf(stage, URGENT) ?? controlOf(stage, PLAY) ?? controlOf(stage, 'a, button');
}

function nextFrom(at: Element, direction: Direction): HTMLElement | undefined {
  const stage = stageOf(at);
  const column = passing?.link === at && isVertical(direction) ? passing.column : undefined;
  const next = nextControl(at, direction, column);
  if (!stage || at.closest(MENU)) return next;
  if (at.matches(PICTURE)) {
    const leadsInside = direction === 'Down' || document.fullscreenElement !== null;
    return (leadsInside && firstButtonOf(at)) || next;
  }
  if (direction === 'Up' && !(next && stage.contains(next))) return controlOf(stage, PICTURE);
  return at.matches(SEEK_BAR) && direction === 'Down' ? controlOf(stage, PLAY) : next;
}

/** Asks for the next page of the screen's last list. Earlier lists would push it out of reach. */
function loadMoreNear(at: Element): void {
  const more = [...document.querySelectorAll<HTMLElement>('main .list-more')].pop();
  if (!more?.parentElement!.contains(at) || more.getAttribute('aria-busy') === 'true') return;
  const lastCard = [...document.querySelectorAll('main .card')].pop();
  const isLast = !lastCard || gap(boxOf(more), boxOf(lastCard), 'Down') < 0;
  if (isLast && gap(boxOf(at), boxOf(more), 'Down') < innerHeight) more.click();
}

/** The browser's navigation would lead into the picture again, instead of out of the frame. */
function hideContentOnce(picture: Element): void {
  const parts = [...picture.querySelectorAll(':scope > :not([inert])')];
  for (const part of parts) part.toggleAttribute('inert', true);
  setTimeout(() => parts.forEach((part) => part.toggleAttribute('inert', false)));
}

/** False if the browser should act: it scrolls, or leaves a frame. */
export function steer(direction: Direction, isRepeated: boolean): boolean {
  if (hasLostFocus()) {
    placeFocus();
    return !hasLostFocus();
  }
  const at = document.activeElement!;
  const next = nextFrom(at, direction);
  if (!next && at.closest(MENU)) return isRepeated || closeWithEscape();
  if (!next && at.matches(PICTURE)) hideContentOnce(at);
  if (!next) return at.matches('input, select');
  const view = { top: 0, right: innerWidth, bottom: innerHeight, left: 0 };
  const jump = LONGEST_JUMP * innerHeight;
  const isOnPage = !next.closest('dialog, aside, .menu');
  if (isOnPage && isVertical(direction) && gap(view, boxOf(next), direction) > jump) {
    const before = scrollY;
    scrollBy(0, direction === 'Down' ? jump : -jump);
    if (scrollY !== before) return true;
  }
  const isPassing = isVertical(direction) && next.matches('.head *');
  passing = isPassing ? { link: next, column: boxOf(at) } : undefined;
  moveFocus(next);
  loadMoreNear(next);
  return true;
}

/** Moves the focus only within what is shown, and leaves the scrolling to the browser. */
export function followScrolling(direction: Direction): void {
  if (hasLostFocus()) return focusInView();
  const next = nextFrom(document.activeElement!, direction);
  if (!next) return;
  const { top, bottom } = boxOf(next);
  if (top >= 0 && bottom <= innerHeight) next.focus({ preventScroll: true });
}
