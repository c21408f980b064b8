// Whether the page is steered with a remote control. start.ts loads the code for that.
import { signal } from '@preact/signals';
import { recall, remember } from '../app/store';

// Tizen also runs on watches and phones, so its TVs are known by "TV". LG writes "Web0S".
const TV_AGENTS = [
  /(\b|_)(Smart|Hbb|Google|Android|Apple|Net|Opera|Fire|Philips)?TV(\b|_)/i,
  /Web0S|NetCast|BRAVIA|VIDAA|Viera|AQUOS ?Browser|Roku|CrKey|TitanOS|MiBOX|MiTV/i,
  /\bAFT[A-Z0-9]+\b|Chromecast|SHIELD Android|Xbox|PlayStation|Nintendo/,
];

export function isTvAgent(agent: string): boolean {
  return TV_AGENTS.some((pattern) => pattern.test(agent));
}

export const isTv = signal(false);

function apply(isOn: boolean): void {
  document.documentElement.toggleAttribute('data-tv', isOn);
  isTv.value = isOn;
}

/** The choice is remembered, and counts more than the browser's name. */
export function chooseTv(isOn: boolean): void {
  remember('tv', isOn ? '1' : '0');
  apply(isOn);
}

/** A frame leaves the keys and the size of text to the page around it. */
export function detectTv(): void {
  if (window.top !== window) return;
  const asked = new URLSearchParams(location.search).get('tv');
  if (asked === '1' || asked === '0') return chooseTv(asked === '1');
  const chosen = recall('tv');
  apply(chosen === null ? isTvAgent(navigator.userAgent) : chosen === '1');
}
