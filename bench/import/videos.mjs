// Many small videos from three ZIP files, on three nodes with their default limits.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { takeoutFiles, writeZip, ytdlpFiles } from '../../tests/e2e/import/exports.mjs';
import { Arrivals, distinctVideos, Importer } from '../../tests/e2e/import/importer.mjs';
import { FULL_CHROMIUM, launch } from '../../tests/e2e/lib/browser.mjs';
import { print, range, stops, sum, withCluster } from '../lib/run.mjs';
import { LIMIT_MS, newClub, openImport, secondsOf } from './site.mjs';

const PARTS = 3;
const PLAYLISTS = 4;

function archiveOf(count) {
  const videos = distinctVideos(count);
  const playlists = range(PLAYLISTS).map((n) => ({
    title: `Season ${n + 1}`,
    videos: videos.flatMap(({ id }, i) => (i % PLAYLISTS === n ? id : [])).reverse(),
  }));
  return { videos, playlists };
}

/** Takeout's parts have no thumbnails or captions, so the last also gets those of yt-dlp. */
function zipsOf(dir, contents) {
  const files = takeoutFiles(contents);
  const films = files.splice(0, contents.videos.length);
  const extras = ytdlpFiles({ videos: contents.videos }).filter(([name]) => !/\.mp4/.test(name));
  return range(PARTS).map((part) => {
    const own = films.filter((_, i) => i % PARTS === part);
    const all = part === PARTS - 1 ? [...own, ...files, ...extras] : own;
    return writeZip(join(dir, `takeout-20260101T000000Z-1-00${part + 1}.zip`), all);
  });
}

/** With the processes that have converted files. */
function cpuSecondsOf({ process: { pid } }) {
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1].split(' ');
  return sum(fields.slice(11, 15), Number) / 100;
}

async function measureFirstRun(cluster, importer, zips, count) {
  let limited = 0;
  importer.page.on('response', (response) => (limited += response.status() === 429));
  await importer.countClicks();
  print('videos.review', await secondsOf(() => importer.choose(zips)), 's', 1);
  const cpuBefore = sum(cluster.nodes, cpuSecondsOf);
  await importer.start();
  print('videos.import', await secondsOf(() => importer.result()), 's');
  print('videos.nodes_cpu', sum(cluster.nodes, cpuSecondsOf) - cpuBefore, 's');
  assert.equal(await importer.result(), `Imported: ${count.toLocaleString('en')}`);
  print('videos.publish', await secondsOf(() => importer.publish()), 's', 1);
  print('videos.clicks', await importer.clicks(), 'clicks');
  print('videos.rate_limited', limited, 'requests');
  await importer.page.close();
}

async function read(owner, path) {
  const answer = await owner.api('GET', `/api/channels/${owner.name}${path}`);
  assert.ok(answer.ok, `${path}: ${answer.status}`);
  const isJson = answer.headers.get('content-type').includes('json');
  return isJson ? answer.json() : { data: await answer.text() };
}

async function trashAll(importer) {
  await importer.button(/^Delete the whole import/).click();
  await importer.button('Move to the trash').click();
  await importer.result(/In the trash/);
}

export function measureVideos(count) {
  return withCluster('', async (cluster) => {
    const club = await newClub(cluster);
    const arrivals = new Arrivals((path) => read(club.owner, path), 'ytdlp');
    const contents = archiveOf(count);
    const zips = zipsOf(cluster.dir, contents);
    const browser = await launch(FULL_CHROMIUM);
    stops.push(() => browser.close());
    const open = async () => {
      const page = await browser.newPage();
      await openImport(page, cluster.nodes[0], club.owner);
      return new Importer(page, LIMIT_MS);
    };
    await measureFirstRun(cluster, await open(), zips, count);

    const second = await open();
    print('videos.repeat', await secondsOf(() => second.run(zips)), 's', 1);
    print('videos.repeated_pieces', second.offsets.length, 'requests');
    await arrivals.assertEqual(contents);
    print('videos.equal', count, 'videos');
    print('videos.trash', await secondsOf(() => trashAll(second)), 's', 1);
    const imports = await arrivals.list('/imports?limit=1000', 'imports');
    print('videos.trashed', imports.filter(({ state }) => state === 'trashed').length, 'videos');
  });
}
