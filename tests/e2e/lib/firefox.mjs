// Debian's Firefox, headless. Puppeteer speaks its WebDriver BiDi.
import puppeteer from 'puppeteer-core';
import { WAIT_LIMIT_MS, browserPath } from './browser.mjs';
import { publicName } from './names.mjs';

/** `options` are Puppeteer's. */
export function startFirefox(preferences = {}, options = {}) {
  return puppeteer.launch({
    browser: 'firefox',
    executablePath: process.env.FIREFOX ?? browserPath('firefox-esr'),
    headless: true,
    timeout: WAIT_LIMIT_MS,
    acceptInsecureCerts: true,
    extraPrefsFirefox: {
      'media.autoplay.default': 0,
      'app.update.enabled': false,
      'datareporting.policy.dataSubmissionEnabled': false,
      'network.dns.localDomains': publicName('live'),
      ...preferences,
    },
    ...options,
  });
}
