// Chooses and names the language of captions, for the player and the transcript.
import { languageName } from '../app/format';
import { recall } from '../app/store';
import { t } from '../text';

/** Also turns 'ger' into 'de'. */
function baseOf(tag: string): string {
  const [base] = tag.split('-');
  return /^[a-z]{2,3}$/.test(base) ? new Intl.Locale(base).language : base;
}

/** Tags in lower case. The encoder's captions have the language ''. */
function bestLanguage(offered: string[], wanted: string[]): string | undefined {
  const matches = wanted.flatMap((tag) => [
    ...offered.filter((other) => other === tag),
    ...offered.filter((other) => baseOf(other) === baseOf(tag)),
  ]);
  return matches[0] ?? offered[0];
}

/** The offered language that suits the viewer best. `asked` comes before the viewer's own. */
export function languageFor(offered: string[], asked: string | null): string | undefined {
  const wanted = [asked, recall('captions.language'), document.documentElement.lang]
    .concat(navigator.languages)
    .flatMap((tag) => tag?.toLowerCase() ?? []);
  return bestLanguage(offered, wanted);
}

/** "English", or "English (automatic)". */
export function trackName(track: { language: string; automatic?: boolean }): string {
  const name = languageName(track.language);
  return track.automatic ? t.automaticTrack(name) : name;
}
