// The player's controls, over its video. They act on the source that it plays at the moment.
import { h, icon } from '../../app/dom';
import { clock, number, tenths } from '../../app/format';
import { remember } from '../../app/store';
import { t } from '../../text';
import { CaptionChoice } from '../caption_choice';
import { SOUND } from '../control/types';
import { isFull, toggleFull } from '../full_screen';
import { hasLetterKeys, toggleLetterKeys } from '../letter_keys';
import { Menu } from '../menu';
import type { Surface } from '../surface';
import type { Playing } from '../playing';
import { SEEK_S, SeekBar } from '../seek_bar';
import { shortcut, type Action } from '../shortcuts';
import { Speed } from '../speed';
import { button, setState, showAs } from './buttons';
import { Gestures } from './gestures';
import { Layout } from './layout';
import { feedMediaSession } from './media_session';
import { turnScreen } from './orientation';
import './controls.css';

const TICK_MS = 250;
const MENU_MS = 3000;
const HIDE_MS = 2500;
const STALLED_MS = 5000;
const NOTICE_MS = 4000;
const VOLUME_STEPS = 20;

export class Controls {
  private readonly element: HTMLElement;
  private readonly video: HTMLVideoElement;
  private playing: Playing | undefined;
  private timers: number[] = [];
  private hideTimer: number | undefined;
  private noticeTimer: number | undefined;
  private hadPicture = performance.now();
  private readonly gestures: Gestures;
  private readonly layout: Layout;
  private readonly play = button('play', () => this.togglePlay());
  private readonly back = button('back', () => this.skip(-SEEK_S));
  private readonly forward = button('forward', () => this.skip(SEEK_S));
  private readonly mute = button('mute', () => this.toggleMute());
  private readonly full = button('full', toggleFull);
  private readonly theatre = button('theatre', () => this.toggleTheatre());
  private readonly inset = button('pip', () => this.togglePicture());
  private readonly cc = new CaptionChoice({
    tracks: () => this.playing?.engine.captions() ?? [],
    isAutomatic: (language) => this.playing?.engine.automatic.includes(language) === true,
    hasRoomForMenu: () => !this.layout.isCompact,
    say: (text) => this.say(text),
  });
  private readonly gear = button('settings', () => this.toggleMenu());
  private readonly menu = new Menu(this.gear);
  private readonly castButton = button('cast', () => void this.playing?.cast.choose());
  private readonly speed: Speed;
  private readonly notice = h('p', { class: 'said-by-player', 'aria-live': 'polite' });
  /** What a key has changed. The focus is seldom on that key's button. */
  private readonly spoken = h('p', { class: 'sr', 'aria-live': 'polite' });
  private readonly liveButton = h('button', {
    type: 'button',
    class: 'btn live-button',
    onclick: () => this.playing?.goLive(),
  });
  private readonly liveText = h('span', { class: 'live flow' });
  private readonly latency = h('span', {
    class: 'small num latency',
    dir: 'auto',
    title: t.latency,
  });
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

  constructor(private readonly player: Surface) {
    this.element = player.element;
    this.video = player.video;
    this.inset.hidden = !document.pictureInPictureEnabled;
    this.speed = new Speed(this.video, () => {
      if (this.playing?.rewind) this.playing.rewind.rate = undefined;
      this.tick();
    });
    this.layout = new Layout(this.element, () => this.closeMenus());
    this.gestures = new Gestures(this.element, this.video, {
      leaveMenu: (pressed) => this.leaveMenu(pressed),
      areShown: () => !this.element.classList.contains('idle'),
      show: () => this.wake(),
      hide: () => this.element.classList.add('idle'),
      togglePlay: () => this.togglePlay(),
      skip: (seconds) => this.skip(seconds),
    });
    this.liveButton.append(this.liveText);
    const options = [this.cc.button, this.speed.button, this.gear, this.castButton, this.inset];
    const row = h(
      'div',
      { class: 'row' },
      h('div', { class: 'transport' }, this.play, this.back, this.forward),
      this.mute,
      h('span', { class: 'vol' }, this.volume),
      this.liveButton,
      this.latency,
      this.time,
      h('span', { class: 'grow' }),
      h('div', { class: 'options' }, ...options, this.theatre),
      this.full,
    );
    this.element.append(
      this.cc.overPicture,
      h('div', { class: 'spinner' }),
      this.noCodec,
      this.stalled,
      this.notice,
      this.spoken,
      this.gestures.feedback,
      this.unmute,
      h('div', { class: 'ctl', dir: 'ltr' }, this.bar.element, row),
      this.menu.element,
      this.speed.menu.element,
      this.cc.menu.element,
    );
    this.drawButtons();
    this.drawVolume();
    this.listen();
    feedMediaSession();
  }

  /** The player has another source, none, or another slot. */
  follow(playing: Playing | undefined): void {
    this.timers.forEach((timer) => clearInterval(timer));
    this.gestures.cancel();
    this.closeMenus();
    this.playing?.picture.remove();
    this.playing = playing;
    if (!playing) return;
    this.video.after(playing.picture);
    this.layout.measure();
    this.bar.follow(playing.source.timeline);
    this.theatre.hidden = !this.player.slot?.hasTheatre;
    this.castButton.hidden = !playing.cast.isPossible;
    this.time.hidden = playing.isLive;
    this.liveButton.hidden = this.latency.hidden = !playing.isLive;
    this.element.classList.remove('behind');
    this.hadPicture = performance.now();
    this.timers = [
      window.setInterval(() => this.tick(), TICK_MS),
      window.setInterval(() => this.refreshMenu(), MENU_MS),
    ];
    this.tick();
    this.wake();
  }

  /** The compact layout has no menus for speed and captions, so this one has them too. */
  drawQualities(): void {
    const { playing } = this;
    if (!playing) return;
    const { isCompact } = this.layout;
    const qualities = playing.cast.isPlain ? [] : playing.engine.choices(); // a TV has its own
    const letters = {
      id: 'letters',
      name: t.letterKeys,
      isSwitch: true,
      isChosen: hasLetterKeys(),
      choose: toggleLetterKeys,
    };
    this.menu.draw([
      { name: t.quality, choices: qualities.filter((choice) => !choice.isSwitch) },
      { name: t.latencyGroup, choices: qualities.filter((choice) => choice.isSwitch) },
      { name: t.speed, choices: isCompact && !playing.engine.live ? this.speed.choices() : [] },
      { name: t.captionsGroup, choices: isCompact ? this.cc.choices() : [] },
      { name: t.keyboardGroup, choices: [letters] },
    ]);
    const chosen = qualities.find((choice) => choice.isChosen);
    showAs(this.gear, 'gear', chosen ? `${t.playerOptions}: ${chosen.name}` : t.playerOptions);
  }

  private get menus(): Menu[] {
    return [this.menu, this.speed.menu, this.cc.menu];
  }

  private listen(): void {
    const v = this.video;
    for (const e of ['play', 'pause', 'volumechange', 'seeked'])
      v.addEventListener(e, () => this.tick());
    for (const e of ['play', 'pause']) v.addEventListener(e, () => this.wake());
    const busy = (on: boolean) => () => this.element.classList.toggle('busy', on);
    for (const e of ['waiting', 'loadstart', 'seeking']) v.addEventListener(e, busy(true));
    for (const e of ['playing', 'canplay', 'timeupdate']) v.addEventListener(e, busy(false));
    for (const e of ['focusin', 'keydown']) this.element.addEventListener(e, () => this.wake());
    this.element.addEventListener('pointermove', (e) => {
      if (e.pointerType === 'mouse' || e.target !== v) this.wake(); // no tap is quite still
    });
    document.addEventListener('keydown', (e) => this.key(e));
    isFull.subscribe(() => this.drawFull());
  }

  /** Controls show while the pointer moves, and stay while paused. */
  private wake(): void {
    this.element.classList.remove('idle');
    clearTimeout(this.hideTimer);
    this.hideTimer = window.setTimeout(() => {
      const isUsed =
        this.menus.some((menu) => menu.isOpen) ||
        this.element.querySelector('.ctl :focus-visible') !== null;
      if (!this.video.paused && !isUsed) this.element.classList.add('idle');
    }, HIDE_MS);
  }

  private closeMenus(): void {
    for (const menu of this.menus) menu.close();
  }

  private leaveMenu(pressed: Node): boolean {
    const left = this.menus.find((menu) => menu.isOpen && !menu.contains(pressed));
    left?.close();
    return left !== undefined;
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
    this.speak(action);
    this.wake();
  }

  /** Browsers announce full screen and picture-in-picture themselves. */
  private speak(action: Action): void {
    const { paused, muted } = this.video;
    const isTheatre = document.body.classList.contains('theatre');
    const states: Partial<Record<Action, string>> = {
      play: paused ? t.saidPaused : t.saidPlaying,
      mute: muted ? t.saidMuted : t.saidSoundOn,
      captions: this.cc.isOn ? t.saidCaptionsOn : t.saidCaptionsOff,
      theatre: isTheatre ? t.saidTheatreOn : t.saidTheatreOff,
    };
    this.spoken.textContent = states[action] ?? '';
  }

  // --- Actions ---

  private togglePlay(): void {
    if (this.video.paused) this.playing?.play();
    else this.playing?.pause();
  }

  /** False: live video has nothing ahead. */
  private skip(seconds: number): boolean {
    if (seconds > 0 && this.isAtLiveEdge) return false;
    this.playing?.skip(seconds);
    return true;
  }

  private get isAtLiveEdge(): boolean {
    return this.playing?.isLive === true && !this.element.classList.contains('behind');
  }

  private toggleMenu(): void {
    this.drawQualities();
    this.menu.toggle(this.layout.isCompact);
    this.refreshMenu();
  }

  /** A rendition is not offered while its transcoder is behind, and a recording can get more. */
  private refreshMenu(): void {
    if (this.menu.isOpen) void this.playing?.engine.learn();
  }

  private toggleMute(): void {
    this.player.setMuted(!this.video.muted && this.video.volume > 0);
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
    document.body.classList.toggle('theatre');
    this.drawButtons();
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
    picture.hidden =
      v.readyState < HTMLMediaElement.HAVE_CURRENT_DATA ||
      (v.videoWidth > 0 && v.dataset.quality !== SOUND);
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
    if (playing.isLive) this.tickLive(playing);
    this.tickSeek(playing);
    this.drawQualities();
    this.drawButtons();
    this.drawVolume();
    this.drawFull();
  }

  private drawButtons(): void {
    const { paused } = this.video;
    showAs(this.play, paused ? 'play' : 'pause', paused ? t.playKey : t.pauseKey);
    showAs(this.back, 'back', t.back(SEEK_S));
    showAs(this.forward, 'forward', t.forwardBy(SEEK_S));
    showAs(this.castButton, 'cast', t.cast);
    showAs(this.inset, 'pip', t.pictureInPicture);
    showAs(this.theatre, 'theatre', t.theatre);
    setState(this.forward, 'aria-disabled', this.isAtLiveEdge);
    setState(this.castButton, 'aria-pressed', this.playing?.cast.isConnected === true);
    setState(this.inset, 'aria-pressed', document.pictureInPictureElement === this.video);
    setState(this.theatre, 'aria-pressed', document.body.classList.contains('theatre'));
  }

  private drawVolume(): void {
    const level = this.video.muted ? 0 : this.video.volume;
    const percent = Math.round(100 * level);
    showAs(this.mute, level === 0 ? 'muted' : 'vol', level === 0 ? t.unmuteKey : t.mute);
    this.volume.value = String(level);
    this.volume.style.setProperty('--v', `${percent}%`);
    setState(this.volume, 'aria-valuetext', level === 0 ? t.saidMuted : `${percent}%`);
  }

  private drawFull(): void {
    const is = isFull.peek();
    showAs(this.full, is ? 'unfull' : 'full', is ? `${t.leaveFull} (f)` : t.fullScreen);
    turnScreen(is && this.layout.isTouch, this.video);
  }

  private tickSeek(playing: Playing): void {
    const [at, end] = [playing.position(), playing.duration()];
    const whenLive = (this.isAtLiveEdge ? this.liveText : this.latency).textContent;
    const text = playing.isLive && whenLive ? whenLive : t.positionOf(clock(at), clock(end));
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
    if (seconds === undefined || seconds < 0 || this.video.played.length === 0) {
      this.latency.textContent = '';
      return;
    }
    this.latency.textContent = behind
      ? t.behind(clock(seconds))
      : t.withUnit(tenths(seconds), t.seconds);
  }
}
