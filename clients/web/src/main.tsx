// Starts the page: texts, then the screen of the address.
import { effect, signal } from '@preact/signals';
import { render } from 'preact';
import { useLayoutEffect } from 'preact/hooks';
import './style/tokens.css';
import './style/base.css';
import './style/parts.css';
import './style/forms.css';
import './style/player.css';
import './style/stage.css';
import './style/chat.css';
import './style/community.css';
import './style/screens.css';
import './style/look.css';
import './style/schedule.css';
import './style/videos.css';
import './style/brand.css';
import './style/fallbacks.css';
import { Header } from './app/header';
import { followNews } from './app/news';
import {
  address,
  followLinks,
  placeOf,
  prepare,
  prepareAll,
  screenOf,
  type Place,
  type Screen,
} from './app/router';
import { screenChanges } from './app/screen_changes';
import { restoreScroll } from './app/scroll';
import { followLogIns, loadMe } from './app/session';
import { message, toast } from './app/toast';
import { Guard } from './audience/guard';
import { followBrand } from './brand/brand';
import { Footer } from './brand/parts';
import './embed/messages/inbox';
import { followClock } from './net/clock';
import * as nodes from './net/nodes';
import { askTime } from './net/site_server';
import { forgetRefusals } from './net/tickets';
import { OnAirBadge } from './studio/badge';
import { loadTexts, t } from './text';
import { startSteering } from './tv/start';

const OFF_SITE = new Set(['embed', 'alerts', 'chat-overlay', 'seat']);
const ENTRIES = ['login', 'link', 'signup', 'join', 'reset', 'verify'];
const BARE = new Set([...OFF_SITE, ...ENTRIES, 'dock', 'speaker']);
const WITH_FOOTER = new Set(['home', 'channels', 'category', 'search', 'account', 'page', 'api']);
const WITH_SIDE_BAR = new Set(['admin', 'go-live']);
const PREPARE_MS = 2000; // after the first picture

/** `changes` counts how often one screen has replaced another. */
const shown = signal<{ place: Place; View: Screen; changes: number } | undefined>(undefined);

/** Screens with the same key stay when the address changes: the tabs of an account, for example. */
function keyOf(place: Place): string {
  if (['account', 'admin', 'go-live'].includes(place.screen)) return place.screen;
  const id = ['broadcast', 'clip'].includes(place.screen) ? place.id : '';
  return `${place.screen}/${place.name}/${id}`;
}

/** The old screen stays until the new one has been loaded. */
async function show(href: string): Promise<void> {
  const place = placeOf(href);
  const View = await screenOf(place);
  if (href !== address.value) return;
  const before = shown.value?.place;
  const isSame =
    before !== undefined &&
    keyOf(before) === keyOf(place) &&
    (before.id === place.id || ['go-live', 'channel'].includes(place.screen));
  const changes = (shown.value?.changes ?? 0) + (before && !isSame ? 1 : 0);
  if (!before && message.peek() === t.problems.no_answer) message.value = '';
  if (!isSame) forgetRefusals();
  screenChanges.value = changes;
  shown.value = { place, View, changes };
  if (['home', 'category', 'search'].includes(place.screen)) prepare('channel');
  if (place.screen === 'login') prepare('signup');
  const isOtherPage =
    WITH_SIDE_BAR.has(place.screen) && (before?.name !== place.name || before.id !== place.id);
  if (!restoreScroll() && (!isSame || isOtherPage)) window.scrollTo(0, 0);
}

function focusScreen(): void {
  const first =
    document.querySelector<HTMLElement>('#main [autofocus]') ?? document.getElementById('main');
  first?.focus({ preventScroll: true });
}

/** public/early.js then reloads the page. */
function reportFailedStart(): void {
  dispatchEvent(new Event('startfailed'));
}

/** The screen could not be loaded: after an upgrade its file has another name, which a new page knows. */
async function reload(href: string): Promise<void> {
  if (!shown.value) {
    message.value = t.problems.no_answer!; // it stays, because the page is empty
    return reportFailedStart();
  }
  const isUp = await fetch(href, { method: 'HEAD' }).then(
    () => true,
    () => false,
  );
  if (isUp) location.assign(href);
  else toast(t.problems.no_answer!);
}

function App() {
  const now = shown.value;
  // A later change of the focus could send a password into the field for the name.
  useLayoutEffect(() => {
    if (now?.changes) focusScreen();
  }, [now?.changes]);
  return (
    <>
      {!BARE.has(now?.place.screen ?? placeOf(address.value).screen) && <Header />}
      {now ? (
        <Guard place={now.place}>
          <now.View key={keyOf(now.place)} {...now.place} />
        </Guard>
      ) : (
        <main id="main" />
      )}
      {now && WITH_FOOTER.has(now.place.screen) && <Footer />}
      <OnAirBadge />
      <div class="toast" role="status">
        {message.value}
      </div>
    </>
  );
}

function start(): void {
  followBrand();
  followLinks();
  address.subscribe((href) => void show(href).catch(() => reload(href)));
  nodes.watch();
  void followClock(askTime);
  render(<App />, document.getElementById('app')!);
  followNews();
  effect(() => {
    if (nodes.hasOthers.value && !OFF_SITE.has(placeOf(address.peek()).screen))
      setTimeout(() => void prepareAll(), PREPARE_MS);
  });
  followLogIns();
  void loadMe();
}

// public/early.js has asked for the texts before this script arrived.
void Promise.all([loadTexts(document.documentElement.lang), startSteering()]).then(
  start,
  reportFailedStart,
);
