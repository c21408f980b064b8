// Many small videos from three ZIP files, on three nodes with their default limits.
import assert from 'node:assert/strict';
import { sampleVideos, takeout } from '../../tests/e2e/import/exports.mjs';
import { Arrivals, Importer } from '../../tests/e2e/import/importer.mjs';
import { FULL_CHROMIUM, launch } from '../../tests/e2e/lib/browser.mjs';
import { print, range, stops, withCluster } from '../lib/run.mjs';
import { LIMIT_MS, newClub, openImport, secondsOf } from './site.mjs';

const PLAYLISTS = 4;

function archiveOf(count) {
  const videos = sampleVideos(count);
  const playlists = range(PLAYLISTS).map((n) => ({
    title: `Season ${n + 1}`,
    videos: videos.flatMap(({ id }, i) => (i % PLAYLISTS === n ? id : [])).reverse(),
  }));
  return { videos, playlists };
}

export function measureVideos(count) {
  return withCluster('', async (cluster) => {
    const club = await newClub(cluster);
    const contents = archiveOf(count);
    const zips = takeout(cluster.dir, { ...contents, parts: 3 });
    const browser = await launch(FULL_CHROMIUM);
    stops.push(() => browser.close());
    const open = async () => {
      const page = await browser.newPage();
      await openImport(page, cluster.nodes[0], club.owner);
      return new Importer(page, LIMIT_MS);
    };

    const first = await open();
    let limited = 0;
    first.page.on('response', (response) => (limited += response.status() === 429));
    print('videos.review', await secondsOf(() => first.choose(zips)), 's', 1);
    await first.start();
    print('videos.import', await secondsOf(() => first.result()), 's');
    assert.equal(await first.result(), `Imported: ${count.toLocaleString('en')}`);
    print('videos.publish', await secondsOf(() => first.publish()), 's', 1);
    print('videos.rate_limited', limited, 'requests');
    await first.page.close();

    const second = await open();
    print('videos.repeat', await secondsOf(() => second.run(zips)), 's', 1);
    print('videos.repeated_pieces', second.offsets.length, 'requests');
    await new Arrivals((path) => club.must('GET', path), 'takeout').assertEqual(contents);
    print('videos.equal', count, 'videos');
  });
}
