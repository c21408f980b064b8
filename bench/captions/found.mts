// How soon a new cue is found on three nodes, and how far before its words a link starts.
import { print, range, stops, withCluster } from '../../bench/lib/run.mjs';
import { captionStudio } from '../../tests/e2e/captions/studio.mjs';
import { sleep, until } from '../../tests/e2e/lib/cluster.mjs';
import { stream } from '../../tests/e2e/lib/recording.mjs';
import { H264, makeFile, uploader } from '../../tests/e2e/uploads/upload.mjs';
import { type Cue, putCaptions, search, type Site } from './transcripts.mjs';

const POLL_MS = 20;
const WAIT_MS = 60_000;
const WORD_MS = 400;
const CUE_WORDS = [2, 5, 10, 20, 40, 100];

const markerOf = (n: number) => `w${n}x`;

/** From the request that writes the word until another node finds it. */
async function msUntilFound(site: Site, channel: string, word: string, write: () => Promise<void>) {
  const isFound = async () => (await search(site.nodes[1], channel, word)).total > 0;
  const began = performance.now();
  await write();
  await until(word, isFound, WAIT_MS, POLL_MS);
  return performance.now() - began;
}

async function measureLiveCues(site: Site, rounds: number): Promise<void> {
  const radio = await captionStudio(site, 'radio');
  const encoder = stream(site.nodes[0], radio.key, 3 * rounds + 20, { burst: 4, size: '64x36' });
  stops.push(() => encoder.stop());
  await radio.live(2);
  const times = [];
  for (const i of range(rounds)) {
    const text = markerOf(i);
    times.push(await msUntilFound(site, 'radio', text, () => radio.say({ text })));
    await sleep((1000 * i) / rounds); // the index reads live cues once a second
  }
  print('captions.found.live', Math.max(...times), `ms, the longest of ${rounds}`);
}

/** Cues of several lengths, whose words are all different and are spoken evenly. */
function timedCues(): { cues: Cue[]; nWords: number } {
  let nWords = 0;
  const cues = CUE_WORDS.map((count) => {
    const first = nWords;
    nWords += count;
    const words = range(count).map((k: number) => markerOf(1000 + first + k));
    return { startMs: first * WORD_MS, endMs: nWords * WORD_MS, text: words.join(' ') };
  });
  return { cues, nWords };
}

async function measureFiles(site: Site, rounds: number): Promise<void> {
  const club = await uploader(site, 'club');
  const film = await makeFile(site.dir, 'a.mp4', `-f lavfi -i testsrc2=64x36:5 -t 80 ${H264}`);
  const id = (await club.send(film)) as string;
  await club.published(id);
  const times = [];
  for (const i of range(rounds)) {
    const cue = { startMs: 0, endMs: 1000, text: markerOf(i) };
    const write = () => putCaptions(site, 'club', id, [cue]);
    times.push(await msUntilFound(site, 'club', cue.text, write));
  }
  print('captions.found.file', Math.max(...times), `ms, the longest of ${rounds}`);

  const { cues, nWords } = timedCues();
  await msUntilFound(site, 'club', markerOf(1000), () => putCaptions(site, 'club', id, cues));
  const leads = [];
  for (const i of range(nWords)) {
    const { broadcasts } = await search(site.nodes[1], 'club', markerOf(1000 + i));
    const linkSeconds = Math.floor((broadcasts[0].passages?.[0].position_ms ?? NaN) / 1000);
    leads.push((i * WORD_MS) / 1000 - linkSeconds);
  }
  print('captions.link_lead.min', Math.min(...leads), 's before the word', 1);
  print('captions.link_lead.max', Math.max(...leads), 's before the word', 1);
}

export async function measureFinding({ quick }: { quick: boolean }): Promise<void> {
  const rounds = quick ? 8 : 40;
  await withCluster('media.ladder = none', async (site: Site) => {
    await measureFiles(site, rounds);
    await measureLiveCues(site, rounds);
  });
}
