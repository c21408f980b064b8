// Keeps the language of the user's mails like that of the page.
import { ask, type Me } from '../net/api';
import { recall } from './store';

/** Only a choice in the menu replaces a stored language: a user's browsers may differ. */
export async function storeMailLanguage({ language: stored }: Me): Promise<void> {
  const language = document.documentElement.lang;
  if (stored === undefined || (stored || 'en') === language) return;
  if (stored === '' || recall('language') === language) {
    await ask('PUT', '/api/me/language', { language });
  }
}
