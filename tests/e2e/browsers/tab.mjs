// What a viewer does and sees, with a driver as paths.mjs describes it.
import { until } from '../lib/cluster.mjs';

// --- These run in the page ---

function listen() {
  const seen = { errors: [], speeds: [] };
  globalThis.seen = seen;
  addEventListener('error', (event) => seen.errors.push(event.message));
  addEventListener('unhandledrejection', (event) => seen.errors.push(String(event.reason)));
  addEventListener('ratechange', (event) => seen.speeds.push(event.target.playbackRate), true);
}

function videoState() {
  const video = document.querySelector('video');
  if (!video) throw new Error(`no video at ${location}: ${document.body.innerText.slice(0, 200)}`);
  const { buffered } = video;
  return {
    time: video.currentTime,
    frames: video.getVideoPlaybackQuality().totalVideoFrames,
    height: video.videoHeight,
    mode: video.dataset.mode,
    paused: video.paused,
    isEndless: video.duration === Infinity, // WebKit ends any other video at a stall
    seeking: video.seeking,
    speed: video.playbackRate,
    ready: video.readyState,
    error: video.error?.message,
    buffered: Array.from(buffered, (_, i) => [buffered.start(i), buffered.end(i)]),
  };
}

function find(selector, text, takesFocus) {
  return [...document.querySelectorAll(selector)].some((element) => {
    if (text && element.textContent.trim() !== text) return false;
    if (!takesFocus) return element.getClientRects().length > 0;
    element.focus();
    return element === document.activeElement && element.ariaDisabled !== 'true';
  });
}

function slide(selector, value) {
  const input = document.querySelector(selector);
  input.value = value;
  for (const type of ['input', 'change']) input.dispatchEvent(new Event(type));
}

// --- In the test ---

export class Tab {
  errors = [];

  constructor(driver) {
    this.driver = driver;
  }

  async open(url) {
    this.errors = await this.takeErrors();
    await this.driver.open(url);
    await this.driver.evaluate(listen);
  }

  async enterFrame() {
    await this.driver.enterFrame();
    await this.driver.evaluate(listen);
  }

  async takeErrors() {
    const recent = await this.driver.evaluate(() => globalThis.seen?.errors.splice(0) ?? []);
    return [...this.errors.splice(0), ...recent];
  }

  async mode() {
    return (await this.driver.evaluate(videoState)).mode;
  }

  /** Each speed that the video has had on this page. */
  async speeds() {
    const { speed } = await this.driver.evaluate(videoState);
    return [...new Set([speed, ...(await this.driver.evaluate(() => globalThis.seen.speeds))])];
  }

  shows(selector, text = '') {
    return until(`${selector} ${text}`, () => this.driver.evaluate(find, selector, text, false));
  }

  focus(selector, text = '') {
    return until(`${selector} ${text}`, () => this.driver.evaluate(find, selector, text, true));
  }

  /** By keyboard, since the player's controls hide from the pointer by time. */
  async press(selector, text) {
    await this.focus(selector, text);
    await this.driver.type('\n');
  }

  async fill(selector, keys) {
    await this.focus(selector);
    await this.driver.type(keys);
  }

  slide(selector, value) {
    return this.driver.evaluate(slide, selector, value);
  }

  /** Waits for `holds(state, previous state)`. A failure names the video's last state. */
  reaches(what, holds, everyMs = 250) {
    let video;
    const look = async () => {
      const last = video;
      video = await this.driver.evaluate(videoState);
      if (last && holds(video, last)) return true;
      throw new Error(JSON.stringify(video));
    };
    return until(what, look, undefined, everyMs);
  }

  /** Waits until time and pictures have advanced in the `wanted` state. Jumps don't count. */
  plays(wanted = {}, seconds = 2) {
    const fits = (video) => Object.keys(wanted).every((name) => video[name] === wanted[name]);
    let played = 0;
    return this.reaches(`playing ${JSON.stringify(wanted)}`, (video, last) => {
      const step = video.time - last.time;
      if (!fits(video)) played = 0;
      else if (step > 0 && step < 1 && video.frames > last.frames) played += step;
      return played >= seconds;
    });
  }

  stands() {
    return this.reaches('a stall', (video, last) => video.frames === last.frames, 1000);
  }
}
