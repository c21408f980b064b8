// The player's controls, over its video. They act on the source that it plays at the moment.
import { h, icon, setIcon } from '../../app/dom';
import { clock, number } from '../../app/format';
import { remember } from '../../app/store';
import type { IconName } from '../../parts/icons';
import { t } from '../../text';
import { CaptionChoice } from '../caption_choice';
import { SOUND } from '../control/types';
import { isFull, toggleFull } from '../full_screen';
import { Menu } from '../menu';
import type { Player } from '../player';
import type { Playing } from '../playing';
import { SEEK_S, SeekBar } from '../seek_bar';
import { shortcut, type Action } from '../shortcuts';
import { Speed } from '../speed';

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

export class Controls {
  private readonly element: HTMLElement;
  private readonly video: HTMLVideoElement;
  private playing: Playing | undefined;
  private timers: number[] = [];
  private hideTimer: number | undefined;
  private clickTimer: number | undefined;
  private noticeTimer: number | undefined;
  private hadPicture = performance.now();
  private hasToggled = false; // the first click of what may become a double click has acted
  private isTouch = false; // the last press was a finger's or a pen's
  private isSpent = false; // the press under way has shown the controls or closed the menu, and does nothing else
  private readonly play = button('play', t.playOrPause, () => this.togglePlay());
  private readonly back = button('back', t.back(SEEK_S), () => this.playing?.skip(-SEEK_S));
  private readonly mute = button('vol', t.mute, () => this.toggleMute());
  private readonly full = button('full', t.fullScreen, toggleFull);
  private readonly theatre = button('theatre', t.theatre, () => this.toggleTheatre(), 'wide');
  private readonly inset = button('pip', t.pictureInPicture, () => this.togglePicture(), 'wide');
  private readonly cc = new CaptionChoice(() => this.playing?.engine.captions() ?? []);
  private readonly gear = button('gear', t.quality, () => this.toggleMenu());
  private readonly menu = new Menu(this.gear);
  private readonly castButton = button('cast', t.cast, () => void this.playing?.cast.choose());
  private readonly speed: Speed;
  private readonly notice = h('p', { class: 'said-by-player', 'aria-live': 'polite' });
  private readonly liveButton = h('button', {
    type: 'button',
    class: 'btn live-button',
    onclick: () => this.playing?.goLive(),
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
  private readonly bar = new SeekBar(
    (to) => this.playing?.seek(to),
    (by) => this.playing?.skip(by),
  );

  constructor(private readonly player: Player) {
    this.element = player.element;
    this.video = player.video;
    this.inset.hidden = !document.pictureInPictureEnabled;
    this.speed = new Speed(this.video, () => {
      if (this.playing?.rewind) this.playing.rewind.rate = undefined;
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
      this.liveButton,
      this.latency,
      this.time,
      h('span', { class: 'grow' }),
      this.cc.button,
      this.speed.button,
      this.gear,
      this.castButton,
      this.inset,
      this.theatre,
      this.full,
    );
    this.element.append(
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
    this.listen();
  }

  /** The player has another source, none, or another slot. */
  follow(playing: Playing | undefined): void {
    this.timers.forEach((timer) => clearInterval(timer));
    clearTimeout(this.clickTimer);
    for (const menu of [this.menu, this.speed.menu, this.cc.menu]) menu.close();
    this.playing?.picture.remove();
    this.playing = playing;
    if (!playing) return;
    this.video.after(playing.picture);
    this.bar.follow(playing.source.timeline);
    this.theatre.hidden = !this.player.slot?.hasTheatre;
    this.theatre.setAttribute('aria-pressed', String(document.body.classList.contains('theatre')));
    this.castButton.hidden = !playing.cast.isPossible;
    this.time.hidden = playing.isLive;
    this.liveButton.hidden = this.latency.hidden = !playing.isLive;
    this.element.classList.remove('behind');
    this.hadPicture = performance.now();
    this.timers = [
      window.setInterval(() => this.tick(), TICK_MS),
      window.setInterval(() => this.refreshMenu(), MENU_MS),
    ];
    this.drawQualities();
    this.tick();
    this.wake();
  }

  drawQualities(): void {
    if (this.playing) this.menu.draw(this.playing.engine.choices());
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
    document.addEventListener('keydown', (e) => this.key(e));
    isFull.subscribe((is) => setIcon(this.full, is ? 'unfull' : 'full'));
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
    toggleFull();
  }

  /** While one browses, the keys belong to the screen. */
  private key(e: KeyboardEvent): void {
    if (!this.playing || this.player.slot?.isMini !== false) return;
    const actions: Record<Action, () => void> = {
      play: () => this.togglePlay(),
      mute: () => this.toggleMute(),
      full: toggleFull,
      live: () => this.playing?.goLive(),
      back: () => this.playing?.skip(-SEEK_S),
      forward: () => this.playing?.skip(SEEK_S),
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
    if (this.video.paused) this.playing?.play();
    else this.playing?.pause();
  }

  private toggleMenu(): void {
    this.menu.toggle();
    this.refreshMenu();
  }

  /** A rendition is not offered while its transcoder can't keep up, and a recording can get more. */
  private refreshMenu(): void {
    if (this.menu.isOpen) void this.playing?.engine.learn();
  }

  private toggleMute(): void {
    this.player.setMuted(!this.video.muted);
    if (!this.video.muted && this.video.volume === 0) this.video.volume = 0.5;
    remember('muted', String(this.video.muted));
  }

  private setVolume(volume: number): void {
    this.video.volume = volume;
    this.player.setMuted(volume === 0);
    remember('volume', String(volume));
    remember('muted', String(volume === 0));
  }

  private stepVolume(by: number): void {
    const now = this.video.muted ? 0 : Math.round(this.video.volume * VOLUME_STEPS);
    const steps = Math.max(0, Math.min(VOLUME_STEPS, now + by));
    this.setVolume(steps / VOLUME_STEPS);
    this.say(t.volumeAt(number((100 * steps) / VOLUME_STEPS)));
  }

  private toggleTheatre(): void {
    if (!this.player.slot?.hasTheatre) return;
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
  say(text: string): void {
    this.notice.textContent = text;
    clearTimeout(this.noticeTimer);
    this.noticeTimer = window.setTimeout(() => {
      this.notice.textContent = '';
    }, NOTICE_MS);
  }

  private tick(): void {
    const { playing, video: v } = this;
    if (!playing) return;
    const { engine, cast, picture } = playing;
    setIcon(this.play, v.paused ? 'play' : 'pause');
    setIcon(this.mute, v.muted || v.volume === 0 ? 'muted' : 'vol');
    picture.hidden =
      v.readyState < HTMLMediaElement.HAVE_CURRENT_DATA ||
      (v.videoWidth > 0 && v.dataset.quality !== SOUND);
    this.volume.value = String(v.muted ? 0 : v.volume);
    this.volume.style.setProperty('--v', `${Number(this.volume.value) * 100}%`);
    this.unmute.hidden = !v.muted || v.paused || this.player.wantsMuted;
    this.noCodec.hidden = !engine.lacksCodec || v.videoWidth > 0;
    if (
      v.paused ||
      v.readyState > HTMLMediaElement.HAVE_CURRENT_DATA ||
      engine.lacksCodec ||
      cast.isConnected
    )
      this.hadPicture = performance.now();
    this.stalled.hidden = performance.now() - this.hadPicture < STALLED_MS;
    this.cc.tick();
    this.cc.drawOverPicture(!picture.hidden);
    playing.tick();
    this.speed.apply(engine.live, playing.rewind?.rate);
    this.gear.hidden = cast.isPlain; // the device chooses the quality
    this.castButton.setAttribute('aria-pressed', String(cast.isConnected));
    this.tickSeek(playing);
    if (playing.isLive) this.tickLive(playing);
  }

  private tickSeek(playing: Playing): void {
    const [at, end] = [playing.position(), playing.duration()];
    const text = playing.engine.live ? (this.liveText.textContent ?? '') : clock(at);
    this.bar.show(playing.earliest(), end, at, text);
    this.time.textContent = `${clock(at)} / ${clock(end)}`;
  }

  private tickLive({ engine, rewind, source: { timeline } }: Playing): void {
    const behind =
      !engine.live || engine.behind || (this.video.paused && this.video.currentTime > 0);
    const seconds = engine.live ? engine.latency() : rewind?.behind;
    this.element.classList.toggle('behind', behind);
    this.liveButton.hidden = this.latency.hidden = timeline?.status === 'ended';
    const present = timeline?.isRerun ? t.rerun : t.live;
    const text = behind ? t.toLive : present;
    if (this.liveText.textContent !== text) this.liveText.textContent = text;
    if (seconds === undefined || seconds < 0) {
      this.latency.textContent = '';
      return;
    }
    this.latency.textContent = behind ? t.behind(clock(seconds)) : `${seconds.toFixed(1)} s`;
  }
}
