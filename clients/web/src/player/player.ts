// The player: a video with controls of its own over it.
import { h, icon, setIcon } from '../app/dom';
import { clock, number } from '../app/format';
import { recall, remember } from '../app/store';
import type { IconName } from '../parts/icons';
import { t } from '../text';
import { beginsWith } from './calm';
import { CaptionChoice } from './caption_choice';
import { Cast } from './cast';
import { SOUND } from './control/types';
import { Engine } from './engine';
import { Menu } from './menu';
import { Rewind } from './rewind';
import { SEEK_S, SeekBar } from './seek_bar';
import { shortcut, type Action } from './shortcuts';
import { Speed } from './speed';
import type { Timeline } from './timeline';

export interface PlayerOptions {
  url: string;
  live: boolean;
  /** Shown while the stream has sound only. */
  picture: HTMLElement;
  /** The position at which a past broadcast begins, in seconds. */
  start?: number;
  /** Without it, the bar covers only what the playlist has. */
  timeline?: Timeline;
  /** The page can give the picture all of its width. */
  hasTheatre?: boolean;
  /** Starts without sound, as the streamer's own preview: the encoder may record what is heard. */
  isMuted?: boolean;
  /** Another video may follow. Full screen then takes the page, which outlasts this player. */
  hasSequel?(): boolean;
  lost(why: string): void;
}

const TICK_MS = 250;
const MENU_MS = 3000;
const HIDE_MS = 2500;
const STALLED_MS = 5000;
const NOTICE_MS = 4000;
const VOLUME_STEPS = 20;
const DOUBLE_MS = 220; // a second click within it makes a double click of both

function button(name: IconName, label: string, onclick: () => void, extra = ''): HTMLButtonElement {
  const b = h('button', {
    type: 'button',
    class: `ib ${extra}`,
    'aria-label': label,
    title: label,
    onclick,
  });
  setIcon(b, name);
  return b;
}

export class Player {
  readonly element: HTMLElement;
  readonly video: HTMLVideoElement;
  private readonly engine: Engine;
  private readonly timer: number;
  private hideTimer: number | undefined;
  private clickTimer: number | undefined;
  private noticeTimer: number | undefined;
  private hadPicture = performance.now();
  private hasToggled = false; // the first click of what may become a double click has acted
  private isTouch = false; // the last press was a finger's or a pen's
  private isSpent = false; // the press under way has shown the controls or closed the menu, and does nothing else
  private readonly play = button('play', t.playOrPause, () => this.togglePlay());
  private readonly back = button('back', t.back(SEEK_S), () => this.move(-SEEK_S));
  private readonly mute = button('vol', t.mute, () => this.toggleMute());
  private readonly full = button('full', t.fullScreen, () => this.toggleFull());
  private readonly theatre = button('theatre', t.theatre, () => this.toggleTheatre(), 'wide');
  private readonly inset = button('pip', t.pictureInPicture, () => this.togglePicture(), 'wide');
  private readonly cc = new CaptionChoice(() => this.engine.captions());
  private readonly gear = button('gear', t.quality, () => this.toggleMenu());
  private readonly menu = new Menu(this.gear);
  private readonly castButton = button('cast', t.cast, () => void this.cast.choose());
  private readonly cast: Cast;
  private readonly speed: Speed;
  private readonly notice = h('p', { class: 'said-by-player', 'aria-live': 'polite' });
  private readonly menuTimer = window.setInterval(() => this.refreshMenu(), MENU_MS);
  private readonly liveButton = h('button', {
    type: 'button',
    class: 'btn live-button',
    onclick: () => (this.rewind ?? this.engine).goLive(),
  });
  private readonly liveText = h('span', { class: 'live flow' });
  private readonly latency = h('span', { class: 'small num latency', title: t.latency });
  private readonly time = h('span', { class: 'small num time' });
  private readonly unmute = h(
    'button',
    { type: 'button', class: 'btn main unmute', hidden: true, onclick: () => this.toggleMute() },
    icon('vol'),
    t.soundOn,
  );
  private readonly noCodec = h('p', { class: 'no-codec', role: 'alert' }, t.noCodec);
  private readonly stalled = h(
    'p',
    { class: 'stalled', role: 'status' },
    `${t.stopped}. ${t.stoppedText}`,
  );
  private readonly volume = h('input', {
    type: 'range',
    min: 0,
    max: 1,
    step: 0.05,
    'aria-label': t.volume,
    oninput: () => this.setVolume(Number(this.volume.value)),
  });
  private readonly bar: SeekBar;
  private readonly rewind: Rewind | undefined;
  private readonly onKey = (e: KeyboardEvent) => this.key(e);
  private readonly onFull = () =>
    setIcon(this.full, document.fullscreenElement ? 'unfull' : 'full');

  constructor(private readonly options: PlayerOptions) {
    this.video = h('video', { playsinline: true });
    this.video.volume = Number(recall('volume') ?? 1);
    this.video.muted = options.isMuted === true || recall('muted') === 'true';
    this.theatre.hidden = !options.hasTheatre;
    this.inset.hidden = !document.pictureInPictureEnabled;
    this.cast = new Cast(this.video, {
      setPlain: (isPlain) => this.engine.setPlain(isPlain),
      say: (text) => this.say(text),
    });
    this.castButton.hidden = !this.cast.isPossible;
    this.speed = new Speed(this.video, () => {
      if (this.rewind) this.rewind.rate = undefined;
      this.tick();
    });
    this.liveButton.append(this.liveText);
    const row = h(
      'div',
      { class: 'row' },
      this.play,
      this.back,
      this.mute,
      h('span', { class: 'vol wide' }, this.volume),
      ...(options.live ? [this.liveButton, this.latency] : [this.time]),
      h('span', { class: 'grow' }),
      this.cc.button,
      this.speed.button,
      this.gear,
      this.castButton,
      this.inset,
      this.theatre,
      this.full,
    );
    this.bar = new SeekBar(
      options.timeline,
      (to) => (this.whole ? this.rewind! : this.engine).seek(to),
      (by) => this.move(by),
    );
    options.picture.hidden = true;
    this.element = h(
      'div',
      { class: 'player', tabindex: 0, role: 'region', 'aria-label': t.player },
      this.video,
      options.picture,
      this.cc.overPicture,
      h('div', { class: 'spinner' }),
      this.noCodec,
      this.stalled,
      this.notice,
      this.unmute,
      h('div', { class: 'ctl', dir: 'ltr' }, this.bar.element, row),
      this.menu.element,
      this.speed.menu.element,
      this.cc.menu.element,
    );
    beginsWith(this.video);
    this.engine = new Engine(
      this.video,
      options.url,
      options.live,
      {
        qualities: () => this.menu.draw(this.engine.choices()),
        lost: options.lost,
      },
      options.timeline?.timeOf(options.start ?? 0) ?? options.start,
    );
    this.rewind =
      options.timeline && new Rewind(this.video, this.engine, options.timeline, options.live);
    if (options.timeline && !options.live) options.timeline.position.value = options.start ?? 0;
    if (options.timeline) options.timeline.hush = () => this.hush();
    this.listen();
    this.timer = window.setInterval(() => this.tick(), TICK_MS);
    this.tick();
  }

  close(): void {
    clearInterval(this.timer);
    clearInterval(this.menuTimer);
    clearTimeout(this.hideTimer);
    clearTimeout(this.clickTimer);
    clearTimeout(this.noticeTimer);
    this.cast.close();
    document.removeEventListener('keydown', this.onKey);
    document.removeEventListener('fullscreenchange', this.onFull);
    document.body.classList.remove('theatre');
    this.engine.close();
  }

  /** The timeline, once it is loaded. */
  private get whole(): Timeline | undefined {
    return this.options.timeline?.overview.peek() && this.options.timeline;
  }

  private listen(): void {
    const v = this.video;
    for (const e of ['play', 'pause', 'volumechange', 'seeked'])
      v.addEventListener(e, () => this.tick());
    const busy = (on: boolean) => () => this.element.classList.toggle('busy', on);
    for (const e of ['waiting', 'loadstart', 'seeking']) v.addEventListener(e, busy(true));
    for (const e of ['playing', 'canplay', 'timeupdate']) v.addEventListener(e, busy(false));
    v.addEventListener('click', (e) => this.onClick(e));
    v.addEventListener('dblclick', () => this.onDoubleClick());
    this.element.addEventListener('pointerdown', (e) => this.onPress(e), { capture: true });
    this.element.addEventListener(
      'click',
      (e) => {
        if (this.isSpent && e.detail !== 0) e.stopPropagation(); // 0: by keyboard
        this.isSpent = false;
      },
      { capture: true },
    );
    for (const e of ['pointermove', 'focusin', 'keydown']) {
      this.element.addEventListener(e, () => this.wake());
    }
    document.addEventListener('keydown', this.onKey);
    document.addEventListener('fullscreenchange', this.onFull);
    this.onFull();
    this.wake();
  }

  /** Controls show while the pointer moves, and stay while paused. */
  private wake(): void {
    this.element.classList.remove('idle');
    clearTimeout(this.hideTimer);
    this.hideTimer = window.setTimeout(() => {
      const isUsed =
        this.menu.isOpen ||
        this.speed.menu.isOpen ||
        this.cc.menu.isOpen ||
        this.element.querySelector('.ctl :focus-visible') !== null;
      if (!this.video.paused && !isUsed) this.element.classList.add('idle');
    }, HIDE_MS);
  }

  private onPress(e: PointerEvent): void {
    const at = e.target as Node;
    const left = [this.menu, this.speed.menu, this.cc.menu].find(
      (menu) => menu.isOpen && !menu.contains(at),
    );
    const closes = left !== undefined;
    left?.close();
    this.isTouch = e.pointerType !== 'mouse';
    this.isSpent =
      closes || (this.isTouch && at === this.video && this.element.classList.contains('idle'));
    this.wake();
  }

  /** On the picture. A mouse plays and pauses, a finger hides the controls; a double click of either changes to full screen. */
  private onClick(e: MouseEvent): void {
    if (e.detail > 1) return;
    this.hasToggled = false;
    if (this.isTouch && !this.video.paused) this.element.classList.add('idle');
    else if (this.isTouch) this.togglePlay();
    else {
      this.clickTimer = window.setTimeout(() => {
        this.hasToggled = true;
        this.togglePlay();
      }, DOUBLE_MS);
    }
  }

  private onDoubleClick(): void {
    clearTimeout(this.clickTimer);
    if (this.hasToggled) this.togglePlay();
    this.hasToggled = false;
    this.toggleFull();
  }

  private key(e: KeyboardEvent): void {
    const actions: Record<Action, () => void> = {
      play: () => this.togglePlay(),
      mute: () => this.toggleMute(),
      full: () => this.toggleFull(),
      live: () => {
        if (this.options.live) (this.rewind ?? this.engine).goLive();
      },
      back: () => this.move(-SEEK_S),
      forward: () => this.move(SEEK_S),
      theatre: () => this.toggleTheatre(),
      captions: () => this.cc.toggle(),
      picture: () => this.togglePicture(),
      louder: () => this.stepVolume(1),
      softer: () => this.stepVolume(-1),
    };
    const action = shortcut(e);
    if (action === undefined) return;
    actions[action]();
    this.wake();
  }

  // --- Actions ---

  private togglePlay(): void {
    if (this.video.paused) void this.video.play().catch(() => undefined);
    else this.video.pause();
  }

  private move(seconds: number): void {
    const { whole } = this;
    if (!whole) return this.engine.seek(this.video.currentTime + seconds);
    let to = whole.position.peek() + seconds;
    while (seconds < 0 && to > 0 && whole.playable(to) !== to) to += seconds; // over a cut
    this.rewind!.seek(to);
  }

  private toggleMenu(): void {
    this.menu.toggle();
    this.refreshMenu();
  }

  /** A rendition is not offered while its transcoder can't keep up, and a recording can get more. */
  private refreshMenu(): void {
    if (this.menu.isOpen) void this.engine.learn();
  }

  private toggleMute(): void {
    this.video.muted = !this.video.muted;
    if (!this.video.muted && this.video.volume === 0) this.video.volume = 0.5;
    remember('muted', String(this.video.muted));
  }

  private setVolume(volume: number): void {
    this.video.volume = volume;
    this.video.muted = volume === 0;
    remember('volume', String(volume));
    remember('muted', String(volume === 0));
  }

  private stepVolume(by: number): void {
    const now = this.video.muted ? 0 : Math.round(this.video.volume * VOLUME_STEPS);
    const steps = Math.max(0, Math.min(VOLUME_STEPS, now + by));
    this.setVolume(steps / VOLUME_STEPS);
    this.say(t.volumeAt(number((100 * steps) / VOLUME_STEPS)));
  }

  private hush(): () => void {
    const wasMuted = this.video.muted;
    this.video.muted = true;
    return () => {
      this.video.muted = wasMuted;
    };
  }

  private toggleFull(): void {
    const video: HTMLVideoElement & { webkitEnterFullscreen?: () => void } = this.video;
    const frame = this.options.hasSequel?.() ? document.documentElement : this.element;
    if (document.fullscreenElement) void document.exitFullscreen();
    else if (frame.requestFullscreen) void frame.requestFullscreen().catch(() => undefined);
    else video.webkitEnterFullscreen?.(); // iPhones know full screen for videos only
  }

  private toggleTheatre(): void {
    if (!this.options.hasTheatre) return;
    const isOn = document.body.classList.toggle('theatre');
    this.theatre.setAttribute('aria-pressed', String(isOn));
  }

  private togglePicture(): void {
    if (document.pictureInPictureElement)
      void document.exitPictureInPicture().catch(() => undefined);
    else if (document.pictureInPictureEnabled)
      void this.video.requestPictureInPicture().catch(() => undefined);
  }

  // --- What is shown ---

  /** Within the player, so that it also shows in full screen. */
  private say(text: string): void {
    this.notice.textContent = text;
    clearTimeout(this.noticeTimer);
    this.noticeTimer = window.setTimeout(() => {
      this.notice.textContent = '';
    }, NOTICE_MS);
  }

  private tick(): void {
    const v = this.video;
    setIcon(this.play, v.paused ? 'play' : 'pause');
    setIcon(this.mute, v.muted || v.volume === 0 ? 'muted' : 'vol');
    this.options.picture.hidden =
      v.readyState < HTMLMediaElement.HAVE_CURRENT_DATA ||
      (v.videoWidth > 0 && v.dataset.quality !== SOUND);
    this.volume.value = String(v.muted ? 0 : v.volume);
    this.volume.style.setProperty('--v', `${Number(this.volume.value) * 100}%`);
    this.unmute.hidden =
      !(v.muted && !v.paused && recall('muted') !== 'true') || this.options.isMuted === true;
    this.noCodec.hidden = !this.engine.lacksCodec || v.videoWidth > 0;
    if (
      v.paused ||
      v.readyState > HTMLMediaElement.HAVE_CURRENT_DATA ||
      this.engine.lacksCodec ||
      this.cast.isConnected
    )
      this.hadPicture = performance.now();
    this.stalled.hidden = performance.now() - this.hadPicture < STALLED_MS;
    this.cc.tick();
    this.cc.drawOverPicture(!this.options.picture.hidden);
    this.rewind?.tick();
    this.speed.apply(this.engine.live, this.rewind?.rate);
    this.gear.hidden = this.cast.isPlain; // the device chooses the quality
    this.castButton.setAttribute('aria-pressed', String(this.cast.isConnected));
    this.tickSeek();
    if (this.options.live) this.tickLive();
  }

  private tickSeek(): void {
    const { whole, engine } = this;
    const { start, end } = whole ? { start: 0, end: whole.duration } : engine.window();
    const at =
      whole?.position.peek() ??
      (engine.live && !engine.behind ? end : Math.min(this.video.currentTime, end));
    this.bar.show(start, end, at, engine.live ? (this.liveText.textContent ?? '') : clock(at));
    this.time.textContent = `${clock(at)} / ${clock(end)}`;
  }

  private tickLive(): void {
    const behind =
      !this.engine.live || this.engine.behind || (this.video.paused && this.video.currentTime > 0);
    const seconds = this.engine.live ? this.engine.latency() : this.rewind?.behind;
    this.element.classList.toggle('behind', behind);
    this.liveButton.hidden = this.latency.hidden = this.options.timeline?.status === 'ended';
    const present = this.options.timeline?.isRerun ? t.rerun : t.live;
    const text = behind ? t.toLive : present;
    if (this.liveText.textContent !== text) this.liveText.textContent = text;
    if (seconds === undefined || seconds < 0) {
      this.latency.textContent = '';
      return;
    }
    this.latency.textContent = behind ? t.behind(clock(seconds)) : `${seconds.toFixed(1)} s`;
  }
}
