// Which captions the viewer sees. With one track the button is a switch; with more it opens a menu.
import { h } from '../app/dom';
import { recall, remember } from '../app/store';
import { t } from '../text';
import { askedCaptions } from './asked_captions';
import { languageFor, trackName } from './caption_languages';
import { button, setState, showAs } from './controls/buttons';
import { Menu, type Choice } from './menu';

interface Host {
  tracks(): TextTrack[];
  isAutomatic(language: string): boolean;
  hasRoomForMenu(): boolean;
  /** Shows a text over the picture for a moment. */
  say(text: string): void;
}

export class CaptionChoice {
  readonly button = button('captions', () => (this.hasMenu ? this.menu.toggle() : this.toggle()));
  readonly menu = new Menu(this.button);
  /** The browser's own captions need a video that nothing covers. */
  readonly overPicture = h('p', { class: 'cues', dir: 'auto' });
  private known = 0;

  constructor(private readonly host: Host) {}

  get isOn(): boolean {
    return this.shown !== undefined;
  }

  private get hasMenu(): boolean {
    return this.languages.length > 1 && this.host.hasRoomForMenu();
  }

  /** A browser that plays HLS itself adds a second track for each language. */
  private get languages(): string[] {
    return [...new Set(this.host.tracks().map((track) => track.language.toLowerCase()))];
  }

  private get shown(): string | undefined {
    const showing = this.host.tracks().find((track) => track.mode === 'showing');
    return showing?.language.toLowerCase();
  }

  toggle(): void {
    askedCaptions.value = undefined;
    remember('captions', String(this.shown === undefined));
    this.apply();
    // Without the menu, nothing else would tell the viewer.
    const { shown } = this;
    if (shown && this.host.isAutomatic(shown)) this.host.say(this.nameOf(shown));
  }

  /** Call it often: tracks appear at any time, and the browser has controls of its own. */
  tick(): void {
    if (this.host.tracks().length !== this.known) return this.apply();
    const { button: opener, hasMenu } = this;
    opener.hidden = this.languages.length === 0;
    showAs(opener, 'cc', t.captions);
    setState(opener, 'aria-pressed', this.isOn);
    if (hasMenu) setState(opener, 'aria-expanded', this.menu.isOpen);
    else opener.removeAttribute('aria-expanded');
    this.menu.draw([{ name: t.captionsGroup, choices: hasMenu ? this.choices() : [] }]);
  }

  choices(): Choice[] {
    const { languages, shown } = this;
    if (languages.length === 0) return [];
    return [undefined, ...languages].map((language) => ({
      id: `captions ${language}`,
      name: language === undefined ? t.captionsOff : this.nameOf(language),
      isChosen: language === shown,
      choose: () => this.choose(language),
    }));
  }

  drawOverPicture(isCovered: boolean): void {
    const text = this.host
      .tracks()
      .filter((track) => isCovered && track.mode === 'showing')
      .flatMap((track) => [...(track.activeCues ?? [])] as VTTCue[])
      .map((cue) => cue.getCueAsHTML().textContent)
      .join('\n');
    if (this.overPicture.textContent !== text) this.overPicture.textContent = text;
  }

  private nameOf(language: string): string {
    return trackName({ language, automatic: this.host.isAutomatic(language) }) || t.captionsInVideo;
  }

  private choose(language: string | undefined): void {
    askedCaptions.value = undefined;
    remember('captions', String(language !== undefined));
    if (language !== undefined) remember('captions.language', language);
    this.apply();
  }

  private apply(): void {
    const asked = askedCaptions.peek();
    const isOn = asked === undefined ? recall('captions') === 'true' : asked !== false;
    const language = isOn && languageFor(this.languages, typeof asked === 'string' ? asked : null);
    const tracks = this.host.tracks();
    const matching = tracks.filter((track) => track.language.toLowerCase() === language);
    const shown = language === '' ? matching.slice(0, 1) : matching;
    for (const track of tracks) {
      if (shown.includes(track)) track.mode = 'showing';
      else if (track.mode === 'showing') track.mode = 'hidden';
    }
    this.known = tracks.length;
    this.tick();
  }
}
