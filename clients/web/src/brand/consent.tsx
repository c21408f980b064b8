// The box that accepts the site's terms and privacy page at sign-up.
import type { Values } from '../parts/form';
import { t } from '../text';
import { pagePath } from './parts';

const ACCEPTED = ['terms', 'privacy'];

/** The links open another tab, so that the form keeps what was typed. */
export function Consent({ pages = [] }: { pages?: string[] }) {
  const accepted = pages.filter((page) => ACCEPTED.includes(page));
  if (accepted.length === 0) return null;
  return (
    <div class="site-consent">
      <label>
        <input type="checkbox" name="consent" required aria-describedby="consent-pages" />
        {t.consent}
      </label>
      <p class="site-pages" id="consent-pages">
        {accepted.map((page) => (
          <a key={page} href={pagePath(page)} target="_blank" rel="noopener">
            {t.sitePages[page]}
          </a>
        ))}
      </p>
    </div>
  );
}

/** A form sends a ticked box as text. */
export function withConsent({ consent, ...values }: Values) {
  return consent ? { ...values, consent: true } : values;
}
