// The site's name, logo, colour and pages. The node puts them into the page.
import { effect, signal } from '@preact/signals';
import type { Brand } from '../net/api';
import { colorTokens } from './colors';

const OWN_LOGO = '/favicon.svg';

function readBrand(): Brand {
  const text = globalThis.document?.getElementById('weir-site')?.textContent;
  return text ? (JSON.parse(text) as Brand) : {};
}

export const brand = signal(readBrand());

export function siteName(): string {
  return brand.value.name ?? 'Weir';
}

export function siteLogo(): string {
  return brand.value.logo ?? OWN_LOGO;
}

/** Beside the log-in, and behind messages in the player's place. */
export function siteCover(): string {
  return brand.value.cover ?? (hasOwnLook() ? '/water.svg' : '/calm.svg');
}

/** Such a site does not show Weir's mascot. */
export function hasOwnLook(): boolean {
  const { name, logo, cover } = brand.value;
  return Boolean(name ?? logo ?? cover);
}

function showColor(color: string | undefined): void {
  const { style } = document.documentElement;
  const tokens = color === undefined ? {} : colorTokens(color);
  for (const name of ['--accent', '--fill']) style.setProperty(name, tokens[name] ?? '');
}

function showIcon(logo: string): void {
  const link = document.querySelector<HTMLLinkElement>('link[rel=icon]');
  if (!link || link.getAttribute('href') === logo) return;
  link.type = logo === OWN_LOGO ? 'image/svg+xml' : 'image/webp';
  link.href = logo;
}

/** Keeps the page's colours and the icon of its tab current. */
export function followBrand(): void {
  effect(() => showColor(brand.value.color));
  effect(() => showIcon(siteLogo()));
}
