// Dark or light: as the system says, until somebody chooses. public/early.js applies the choice before the first paint.
import { remember } from './store';

export function isDark(): boolean {
  const { theme } = document.documentElement.dataset;
  return theme ? theme === 'dark' : !matchMedia('(prefers-color-scheme: light)').matches;
}

export function changeTheme(): void {
  const root = document.documentElement;
  root.dataset.theme = isDark() ? 'light' : 'dark';
  remember('theme', root.dataset.theme);
}
