// Reads source files, for the tests that check rules about them.
import { readdirSync, readFileSync } from 'node:fs';

/** The files below `folder`, which is relative to the tests, whose names match. */
export function sourcesIn(folder, pattern) {
  const entries = readdirSync(new URL(folder, import.meta.url), { withFileTypes: true });
  return entries.flatMap((entry) => {
    const path = `${folder}/${entry.name}`;
    if (entry.isDirectory()) return sourcesIn(path, pattern);
    if (!pattern.test(path)) return [];
    return [{ path, text: readFileSync(new URL(path, import.meta.url), 'utf8') }];
  });
}
