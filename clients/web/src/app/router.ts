// Addresses and their screens. A channel's address is /NAME, so all other pages have addresses that no channel can have: /-/login shows
// screens/login.tsx, and so on.
import { signal } from '@preact/signals';
import type { FunctionComponent } from 'preact';
import { channelAt } from './addresses';
import { brand } from '../brand/brand';
import { loadTextsOf } from '../text';
import { prepareFormats } from './format';
import { keepScroll, takeOverScrolling } from './scroll';
import { mayLeave } from './unsaved';
import { acceptMove, pushVisit, replaceVisit, startVisits, stepsMoved } from './visit';

/** What an address names. */
export interface Place {
  screen: string;
  /** A channel, category or code, by screen. */
  name: string;
  /** A broadcast or the tab of a screen. */
  id: string;
  query: URLSearchParams;
}

export type Screen = FunctionComponent<Place>;

interface ScreenFile {
  default: Screen;
  /** Does ahead what the screen would do when it is first shown. Its texts are loaded by then. */
  prepare?(): void;
}

const files = import.meta.glob<ScreenFile>('../screens/*.tsx');
const CHANNEL = '([a-z0-9_]{2,25})';
const FRAME = '(?:clip-|collection-|event-)?[0-9a-f]{16}|videos|chat';
const PAGES: [RegExp, string][] = [
  [/^\/$/, 'home'],
  [/^\/category\/(.+)$/, 'category'],
  [new RegExp(`^/embed/${CHANNEL}(?:/(${FRAME}))?$`), 'embed'],
  [new RegExp(`^/-/stage/${CHANNEL}(?:%23.*)?$`), 'speaker'],
  [new RegExp(`^/-/stage/${CHANNEL}/source/([1-3])$`), 'seat'],
  [new RegExp(`^/dock/${CHANNEL}$`), 'dock'],
  [new RegExp(`^/${CHANNEL}/vod/([0-9a-f]{16})$`), 'broadcast'],
  [new RegExp(`^/${CHANNEL}/clip/([0-9a-f]{16})$`), 'clip'],
  [new RegExp(`^/${CHANNEL}/event/([0-9a-f]{16})$`), 'event'],
  [
    new RegExp(`^/${CHANNEL}(?:/(about|chat|clips|collections|videos|collection/[0-9a-f]{16}))?$`),
    'channel',
  ],
];

/** The address of a category. Its name may contain slashes. */
export function categoryPath(name: string): string {
  return `/category/${encodeURIComponent(name).replace(/%2F/g, '/')}`;
}

export const address = signal(location.href);

function fileOf(screen: string): (() => Promise<ScreenFile>) | undefined {
  const load = files[`../screens/${screen}.tsx`];
  return load && (async () => (await Promise.all([load(), loadTextsOf(screen)]))[0]);
}

function decode(text: string | undefined): string {
  try {
    return decodeURIComponent(text ?? '');
  } catch {
    return text ?? '';
  }
}

export function placeOf(href: string): Place {
  const url = new URL(href);
  const whole = url.pathname.replace(/(.)\/+$/, '$1');
  // Without the end of the sentence that the link stood in. Categories may end like one.
  const path = whole.startsWith('/category/')
    ? whole
    : whole.replace(/([^/])[.,:;!?)\]'*]+$/, '$1');
  const own = /^\/-\/([a-z-]+)(?:\/([^/]+))?(?:\/([^/]+))?$/.exec(path);
  if (own && fileOf(own[1]!))
    return { screen: own[1]!, name: decode(own[2]), id: decode(own[3]), query: url.searchParams };
  const home = brand.peek().home_channel;
  if (path === '/' && home)
    return { screen: 'channel', name: home, id: '', query: url.searchParams };
  for (const [pattern, screen] of PAGES) {
    const found = pattern.exec(screen === 'category' ? path : path.toLowerCase());
    if (found && screen === 'channel')
      return { screen, name: channelAt(found[1]!), id: found[2] ?? '', query: url.searchParams };
    if (found)
      return { screen, name: decode(found[1]), id: found[2] ?? '', query: url.searchParams };
  }
  return { screen: 'lost', name: path, id: '', query: url.searchParams };
}

/** The page of the site that has this short address, such as /login, unless a channel has the name. */
export function pageNamed(name: string): string | undefined {
  return fileOf(name) &&
    ![
      'home',
      'channel',
      'broadcast',
      'clip',
      'event',
      'category',
      'embed',
      'dock',
      'alerts',
      'speaker',
      'seat',
      'lost',
      'page',
    ].includes(name)
    ? `/-/${name}`
    : undefined;
}

export async function screenOf(place: Place): Promise<Screen> {
  return (await (fileOf(place.screen) ?? fileOf('lost'))!()).default;
}

/** Loads the screen of most next clicks, while there is nothing else to do; not where data is paid for. */
export function prepare(screen: string): void {
  const isDear =
    (navigator as { connection?: { saveData?: boolean } }).connection?.saveData === true;
  const load = () => {
    prepareFormats();
    if (isDear) return;
    void fileOf(screen)?.().then(
      (file) => file.prepare?.(),
      () => undefined,
    );
  };
  if ('requestIdleCallback' in window) window.requestIdleCallback(load);
  else setTimeout(load, 500);
}

const laterParts: (() => Promise<unknown>)[] = [];

/** Adds a part of a screen to what `prepareAll` loads. */
export function prepareWithScreens(load: () => Promise<unknown>): void {
  laterParts.push(load);
}

/** Loads all screens ahead: scripts come only from the page's own node, which may fail. */
export async function prepareAll(): Promise<void> {
  const screens = Object.keys(files).map((path) => path.replace(/.*\/|\.tsx$/g, ''));
  await Promise.allSettled(screens.map((screen) => fileOf(screen)?.()));
  // A part that has loaded may add parts of its own.
  while (laterParts.length > 0)
    await Promise.allSettled(laterParts.splice(0).map((load) => load()));
  document.documentElement.dataset.prepared = '';
}

/** A new entry of the history asks before edits are lost. */
export function go(to: string, how: 'push' | 'replace' = 'push'): void {
  const url = new URL(to, location.href).href;
  if (leavesFrame(url)) return void window.open(url, '_blank', 'noopener');
  if (url !== location.href && how === 'replace') replaceVisit(url);
  if (url !== location.href) {
    if (!isShown(url) && !mayLeave()) return;
    keepScroll();
    pushVisit(url);
  }
  address.value = url;
}

/** Other sites may frame only /embed/, so no link in a frame may show another screen there. */
function leavesFrame(url: string): boolean {
  return placeOf(location.href).screen === 'embed' && placeOf(url).screen !== 'embed';
}

/** Whether only the fragment differs. */
function isShown(url: string): boolean {
  return url.split('#')[0] === address.peek().split('#')[0];
}

/** Back and Forward can't be prevented, only undone. */
function followHistory(): void {
  const steps = stepsMoved();
  if (steps === 0) return;
  if (!isShown(location.href) && !mayLeave()) return history.go(-steps);
  keepScroll();
  acceptMove();
  address.value = location.href;
}

/** Links inside the page change the screen without loading it anew. */
export function followLinks(): void {
  document.addEventListener('click', (e) => {
    const link = (e.target as Element).closest?.('a');
    const plain =
      e.button === 0 && !e.metaKey && !e.ctrlKey && !e.shiftKey && !e.altKey && !e.defaultPrevented;
    if (
      !link ||
      !plain ||
      link.target ||
      link.hasAttribute('download') ||
      link.origin !== location.origin
    )
      return;
    if (/^\/(?:api|hls)\/|\.[a-z]+$/.test(link.pathname)) return;
    e.preventDefault();
    go(link.href);
  });
  startVisits();
  takeOverScrolling();
  window.addEventListener('popstate', followHistory);
  address.value = location.href; // it may have changed while the texts were loading
}
