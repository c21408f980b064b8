// The seek bar. With a timeline it shows chat activity, chapters, cuts and gaps, and a picture of the place that is pointed at.
import { h, replace } from '../app/dom';
import { clock } from '../app/format';
import type { Overview } from '../net/api';
import { onCurrent } from '../net/nodes';
import { loadPicture } from '../net/pictures';
import { t } from '../text';
import { setState } from './controls/buttons';
import type { Timeline } from './timeline';

export const SEEK_S = 10;
const CALM_MESSAGES = 10; // fewer never fill the waterline
const KEYS: Record<string, number> = { ArrowLeft: -1, ArrowDown: -1, ArrowRight: 1, ArrowUp: 1 };

function mark(kind: string, fromMs: number, toMs = fromMs): HTMLElement {
  const el = h('i', { class: kind });
  el.style.setProperty('--from', String(fromMs / 1000));
  el.style.setProperty('--length', String((toMs - fromMs) / 1000));
  return el;
}

function waterline({ chat, duration_ms }: Overview): HTMLElement {
  const el = mark('water', 0, duration_ms);
  const most = Math.max(CALM_MESSAGES, ...chat.messages);
  const points = chat.messages.map(
    (n, i) =>
      `${Math.min(100, (100 * (i + 0.5) * chat.step_ms) / duration_ms)}% ${100 - (100 * n) / most}%`,
  );
  el.style.clipPath = `polygon(${['0 100%', ...points, '100% 100%'].join()})`;
  return el;
}

export class SeekBar {
  private readonly input = h('input', {
    type: 'range',
    min: 0,
    max: 1,
    step: 'any',
    value: 0,
    'aria-label': t.position,
  });
  private readonly marks = h('div', { class: 'marks' });
  private readonly image = h('img', { alt: '' });
  private imageUrl = '';
  private readonly label = h('bdi', { class: 'one small num' });
  private readonly preview = h('div', { class: 'preview', hidden: true }, this.image, this.label);
  readonly element = h('div', { class: 'seek' }, this.marks, this.input, this.preview);
  private timeline: Timeline | undefined;
  private drawn: Overview | undefined;
  private isDragged = false;

  constructor(seek: (to: number) => void, move: (by: number) => void) {
    const { input, image } = this;
    const release = () => {
      this.isDragged = false;
      this.preview.hidden = true;
    };
    input.oninput = () => {
      this.isDragged = true;
      this.point(input.valueAsNumber);
    };
    input.onchange = () => {
      release();
      seek(input.valueAsNumber);
    };
    input.onkeydown = (e) => {
      if (!(e.key in KEYS)) return;
      e.preventDefault();
      move(KEYS[e.key]! * SEEK_S);
    };
    input.onpointermove = (e) => {
      const thumb = parseFloat(getComputedStyle(this.marks).left);
      if (!this.isDragged)
        this.point(
          Math.max(0, Math.min(1, (e.offsetX - thumb) / this.marks.clientWidth)) *
            Number(input.max),
        );
    };
    input.onpointerleave = input.onblur = release;
    image.onload = image.onerror = () => {
      image.hidden = image.naturalWidth === 0;
    };
  }

  follow(timeline: Timeline | undefined): void {
    this.timeline = timeline;
    this.drawn = undefined;
    this.isDragged = false;
    this.preview.hidden = true;
    this.marks.replaceChildren();
  }

  show(start: number, end: number, at: number, text: string): void {
    const { input } = this;
    const o = this.timeline?.overview.peek();
    if (!this.isDragged) {
      input.min = String(start);
      input.max = String(Math.max(end, start + 1));
      input.value = String(at);
    }
    input.style.setProperty(
      '--v',
      `${end > start ? Math.min(1, (input.valueAsNumber - start) / (end - start)) * 100 : 100}%`,
    );
    setState(input, 'aria-valuetext', text);
    this.element.style.setProperty('--end', input.max);
    if (!o || o === this.drawn) return;
    this.drawn = o;
    replace(
      this.marks,
      waterline(o),
      ...o.cuts.map((c) => mark('hole', c.from_ms, c.to_ms)),
      ...(o.gaps ?? []).map((g) => mark('hole unrecorded', g.from_ms, g.to_ms)),
      ...o.chapters.map((c) => c.at_ms > 0 && mark('chapter', c.at_ms)),
      ...o.chat.busy_ms.map((ms) => mark('moment', ms)),
    );
  }

  private point(at: number): void {
    const { timeline, image } = this;
    if (!timeline || !this.drawn) return;
    const path = timeline.picture(at);
    const url = onCurrent(path);
    const isCut = timeline.playable(at) !== at;
    const why = timeline.isGap(at) ? t.notRecorded : t.wasCut;
    const isBusy = this.drawn.chat.busy_ms.some(
      (ms) => Math.abs(ms - at * 1000) < this.drawn!.chat.step_ms,
    );
    if (this.imageUrl !== url) loadPicture(image, path);
    this.imageUrl = url;
    image.style.visibility = isCut ? 'hidden' : '';
    const subject = isBusy ? t.busyChat : timeline.chapterAt(at)?.title;
    this.label.textContent = [clock(at), isCut ? why : subject].filter(Boolean).join(' · ');
    this.preview.style.setProperty('--from', String(at));
    this.preview.hidden = false;
  }
}
