// The controls that arrows can reach, and which of them is next.
import { distance, gap, isVertical, least, nextIn, offset, type Direction } from './geometry';

interface Target {
  element: HTMLElement;
  box: DOMRect;
}

export const PICTURE = '.player[tabindex]';
/** The suggestions of the search are left like any other part of the page. */
export const MENU = '[role=menu], .menu:not(.search .menu)';

const CONTROLS = 'a[href], button, input, select, textarea, summary, [tabindex]';
const OMITTED = ':disabled, [inert] *, .skip, details:not([open]) > :not(summary) *';
/** Arrows stay in such a part of the page until it has nothing more in their direction. */
const REGIONS = 'main, header, footer, nav, aside, section, .box, .tabs, .ctl, .menu';

/** What shows the focus. A card's link covers the card. */
export function frameOf(element: Element): Element {
  const coversCard = element.matches('.card :is(h2, h3) a, .directory a');
  return (coversCard && element.closest('.card, li')) || element;
}

export const boxOf = (element: Element) => frameOf(element).getBoundingClientRect();

export function isShown(element: Element): boolean {
  const { width, height } = element.getBoundingClientRect();
  return width > 1 && height > 1 && getComputedStyle(element).visibility === 'visible';
}

export function openDialog(): HTMLDialogElement | undefined {
  return [...document.querySelectorAll<HTMLDialogElement>('dialog[open]')].pop();
}

/** The part of the page that the focus can't leave. */
export function scopeOf(at: Element | null): Element {
  return at?.closest(MENU) ?? openDialog() ?? document.body;
}

export function controlsIn(scope: Element): HTMLElement[] {
  return [...scope.querySelectorAll<HTMLElement>(CONTROLS)].filter(
    (element) =>
      (element.tabIndex >= 0 || element.matches('[role=tab], [role^=menuitem]')) &&
      !element.matches(OMITTED) &&
      isShown(element),
  );
}

/** The player's place, if the element is in it. It may have buttons that lie over the picture. */
export function stageOf(element: Element): Element | undefined {
  const stage = element.closest('.stage');
  return stage?.querySelector(PICTURE) ? stage : undefined;
}

/** The player's buttons are reached through its picture. */
function targetsFor(from: Element | null, scope: Element): Target[] {
  const isInOtherPlayer = (element: Element) =>
    !element.matches(PICTURE) && stageOf(element)?.contains(from) === false;
  return controlsIn(scope)
    .filter((element) => element !== from && !isInOtherPlayer(element))
    .map((element) => ({ element, box: boxOf(element) }));
}

/** The regions around an element, from the innermost. */
function regionsOf(element: Element): Element[] {
  const region = element.parentElement?.closest(REGIONS);
  return region ? [region, ...regionsOf(region)] : [];
}

/** The outermost region that one enters on the way from `from` to `to`. */
function entered(from: Element, to: Element): Element | undefined {
  return regionsOf(to)
    .filter((region) => !region.contains(from))
    .pop();
}

function nextAmong(from: Element, box: DOMRect, targets: Target[], direction: Direction) {
  const regionBox = ({ element }: Target) => entered(from, element)?.getBoundingClientRect();
  if (isVertical(direction)) {
    // A column beside this one, such as the chat, is no detour on the way down.
    const isOnTheWay = (target: Target) => offset(box, regionBox(target) ?? box, direction) < 0;
    const others = targets.filter(({ element }) => !entered(from, element)?.matches('.chat'));
    return nextIn(box, targets.filter(isOnTheWay), direction) ?? nextIn(box, others, direction);
  }
  const isInLine = (other: DOMRect | undefined) =>
    other !== undefined && offset(box, other, direction) < 0 && gap(box, other, direction) >= 0;
  const inLine = targets.filter((target) => isInLine(target.box));
  const inNextRegion = targets.filter((target) => isInLine(regionBox(target)));
  return (
    nextIn(box, inLine, direction) ?? least(inNextRegion, (target) => distance(box, target.box))
  );
}

/** `column` is where the search begins sideways, if not at `from`. */
export function nextControl(
  from: Element,
  direction: Direction,
  column?: DOMRect,
): HTMLElement | undefined {
  const own = boxOf(from);
  const box = column ? new DOMRect(column.x, own.y, column.width, own.height) : own;
  const scope = scopeOf(from);
  const targets = targetsFor(from, scope);
  const regions = regionsOf(from).filter((region) => scope.contains(region));
  for (const region of [...regions, scope]) {
    const inside = targets.filter(({ element }) => region.contains(element));
    const next = nextAmong(from, box, inside, direction)?.element;
    if (!next) continue;
    const tabs = entered(from, next) && next.closest('[role=tablist]');
    const chosen = tabs?.querySelector<HTMLElement>('[aria-selected=true]');
    return chosen && isShown(chosen) ? chosen : next;
  }
  return undefined;
}

export function controlNear(box: DOMRect): HTMLElement | undefined {
  return least(targetsFor(null, scopeOf(null)), (target) => distance(box, target.box))?.element;
}

/** Where the focus begins on a screen. */
export function firstControl(): HTMLElement | undefined {
  const scope = scopeOf(null);
  const all = targetsFor(null, scope).map(({ element }) => element);
  const first = (selector: string) => all.find((element) => element.matches(selector));
  const hasStage = scope.querySelector('main .stage') !== null;
  const card = hasStage ? undefined : first('main :is(.card, .directory) a');
  return first(`[autofocus], main ${PICTURE}`) ?? card ?? first('main *') ?? all[0];
}
