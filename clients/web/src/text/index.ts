// The texts of the interface, in the language of the page (public/early.js chooses it).
// They come from clients/web/texts: see docs/internals/translating.md.
import { loaders, names, type Screens } from 'virtual:texts';
import { remember } from '../app/store';
import type { Texts } from './generated';
import { grammarOf } from './grammar';

export const LANGUAGES = names;

/** It is set before a screen is loaded, but after the modules of the main script have run. */
export let t: Texts;
let screens: Screens = {};

export async function loadTexts(language: string): Promise<void> {
  const chunk = await loaders[language]();
  t = chunk.default(grammarOf(language));
  screens = chunk.screens;
}

/** Adds the texts that only this screen shows. */
export async function loadTextsOf(screen: string): Promise<void> {
  const chunk = await screens[screen]?.();
  Object.assign(t, chunk?.default(grammarOf(document.documentElement.lang)));
}

/** Gives a later part texts of its own (tools/texts/screens.mjs). `name` is that of its file. */
export async function withTexts<Code>(name: string, loading: Promise<Code>): Promise<Code> {
  const [code] = await Promise.all([loading, loadTextsOf(name)]);
  return code;
}

/** Nodes write English. Their own words are more exact than the page's general ones. */
export function readsEnglish(): boolean {
  return document.documentElement.lang === 'en';
}

export function changeLanguage(language: string): void {
  remember('language', language);
  location.reload();
}
