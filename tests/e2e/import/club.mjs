// An owner with an empty channel, who is about to import an export.
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { openAs } from '../lib/browser.mjs';
import { until } from '../lib/cluster.mjs';
import { Member, OPEN_SITE } from '../lib/members.mjs';
import { SMALL } from '../lib/recording.mjs';
import { Arrivals, Importer, importPath } from './importer.mjs';

export const CONFIG = `${SMALL.replace('chat.rate_ms = 0\n', '')}${OPEN_SITE}`;

/** `kind` names the export, as for `sourceOf`. */
export async function clubAt(t, { cluster, browser }, name, kind) {
  const owner = await Member.streamer(cluster, name);
  const path = `/api/channels/${name}`;
  const get = (rest) => owner.must('GET', path + rest);
  const arrivals = new Arrivals(get, kind);
  const dir = join(cluster.dir, `export-${name}`);
  mkdirSync(dir);
  return {
    owner,
    path,
    get,
    arrivals,
    dir,
    async open(at = importPath(name), options = {}) {
      return new Importer(await openAs(t, browser, cluster.nodes[0], owner, at, options));
    },
    /** Each request goes to another node, which may be a moment behind. */
    has: (contents) => until('the export', () => arrivals.assertEqual(contents).then(() => true)),
  };
}
