// Lets a remote control work the page. It gets the keys before the page's own controls do.
import { current } from '../player/current';
import {
  ADJUSTABLE,
  firstButtonOf,
  followScrolling,
  isAdjusting,
  keepsArrow,
  SEEK_BAR,
  steer,
  toggleAdjusting,
  triesArrow,
} from './arrows';
import { escapes, goBack } from './back';
import { isTextField } from './fields';
import { focusInView, keepFocus, moveFocus } from './focus';
import { isVertical, type Direction } from './geometry';
import { remoteKey, type RemoteKey } from './keys';
import { guess, isPlainArrow, steering } from './steering';
import { PICTURE } from './targets';

const WIND_S = 30;

const directionOf = (e: KeyboardEvent) => e.key.slice('Arrow'.length) as Direction;

function onArrow(e: KeyboardEvent): void {
  const direction = directionOf(e);
  e.stopPropagation();
  if (steering.peek() === 'guessed' && isVertical(direction)) return followScrolling(direction);
  if (steering.peek() === 'guessed') guess.value = 'confirmed';
  if (steer(direction, e.repeat)) e.preventDefault();
}

/** A remote control has no space bar. False if Enter does what it always does. */
function pressEnter(at: HTMLElement): boolean {
  if (at.matches('[type=checkbox], [type=radio]')) at.click();
  else if (at.matches(SEEK_BAR)) pressMediaKey('toggle');
  else if (at.matches(ADJUSTABLE)) toggleAdjusting(at);
  else if (at.matches(PICTURE)) moveFocus(firstButtonOf(at) ?? at);
  else return false;
  return true;
}

function pressMediaKey(key: Exclude<RemoteKey, 'back'>): boolean {
  const playing = current.peek();
  if (!playing) return false;
  if (key === 'rewind') playing.skip(-WIND_S);
  else if (key === 'forward') playing.skip(WIND_S);
  else if (key === 'play' || (key === 'toggle' && playing.video.paused)) playing.play();
  else playing.pause();
  return true;
}

/** False if the key is not a remote control's, or has nothing to do. */
function press(e: KeyboardEvent, at: HTMLElement): boolean {
  if (e.key === 'Enter') return pressEnter(at);
  const key = remoteKey(e, isTextField(at) || at.matches('[type^=date], [type=time]'));
  if (!key) return false;
  if (e.repeat && key !== 'rewind' && key !== 'forward') return true;
  if (key !== 'back') return pressMediaKey(key);
  if (!isAdjusting()) return goBack();
  toggleAdjusting(at);
  return true;
}

function beforeControls(e: KeyboardEvent): void {
  if (steering.peek() === 'off' || escapes.has(e) || e.isComposing) return;
  const at = e.target as HTMLElement;
  if (isPlainArrow(e)) {
    if (!keepsArrow(at, directionOf(e)) && !triesArrow(at)) onArrow(e);
    return;
  }
  if (steering.peek() === 'guessed' && e.key === 'Enter') guess.value = 'confirmed';
  if (steering.peek() !== 'on' || !press(e, at)) return;
  e.preventDefault();
  e.stopPropagation();
}

function afterControls(e: KeyboardEvent): void {
  if (steering.peek() === 'off' || !isPlainArrow(e) || e.defaultPrevented) return;
  const at = e.target as Element;
  if (triesArrow(at) && !keepsArrow(at, directionOf(e))) onArrow(e);
}

// The arrow that caused the guess came before this code.
if (guess.peek() !== 'none') focusInView();
keepFocus();
addEventListener('keydown', beforeControls, true);
addEventListener('keydown', afterControls);
