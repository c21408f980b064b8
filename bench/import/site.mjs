// What the parts of the benchmark share.
import { importPath } from '../../tests/e2e/import/importer.mjs';
import { studio } from '../../tests/e2e/lib/recording.mjs';

export const LIMIT_MS = 4 * 3_600_000;

export const newClub = (cluster) => studio(cluster, 'club');

/** It works with the pages of both Playwright and Puppeteer. */
export async function openImport(page, node, { name, token }) {
  await page.goto(node.http);
  await page.evaluate(
    (cookies) => cookies.forEach((cookie) => (document.cookie = `${cookie}; path=/`)),
    [`weir_session=${token}`, `weir_user=${name}`],
  );
  await page.goto(node.http + importPath(name));
}

export async function secondsOf(work) {
  const start = performance.now();
  await work();
  return (performance.now() - start) / 1000;
}
