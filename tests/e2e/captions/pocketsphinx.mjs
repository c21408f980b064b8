// Debian's PocketSphinx as a recogniser of English. It is good enough for tests, not for viewers.
import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { Child } from '../lib/child.mjs';

const MODEL = '/usr/share/pocketsphinx/model/en-us';
const PAUSE_SECONDS = 0.5;

/** Each line of a CTM file has a name, a channel, a start, a duration and a word. */
function segmentsOf(ctm) {
  const segments = [];
  for (const line of ctm.split('\n').filter(Boolean)) {
    const [, , from, duration, entry] = line.trim().split(/\s+/);
    if (!/^[a-z']/.test(entry)) continue; // silence and noises
    const word = entry.replace(/\(\d+\)$/, '');
    const [start, end] = [Number(from), Number(from) + Number(duration)];
    const last = segments.at(-1);
    if (last && start - last.end < PAUSE_SECONDS) {
      Object.assign(last, { end, text: `${last.text} ${word}` });
    } else {
      segments.push({ start, end, text: word });
    }
  }
  return segments;
}

/** Takes samples of 16 bits at 16 kHz. Returns `[{start, end, text}]`, split at pauses. */
export async function recognise(samples) {
  const folder = await mkdtemp(`${tmpdir()}/weir-sphinx-`);
  try {
    await writeFile(`${folder}/piece.raw`, samples);
    await writeFile(`${folder}/list`, 'piece\n');
    const options = {
      hmm: `${MODEL}/en-us`,
      lm: `${MODEL}/en-us.lm.bin`,
      dict: `${MODEL}/cmudict-en-us.dict`,
      adcin: 'yes',
      cepdir: folder,
      cepext: '.raw',
      ctl: `${folder}/list`,
      ctm: `${folder}/words`,
      remove_silence: 'no', // it would shift the times
    };
    const words = Object.entries(options).flatMap(([name, value]) => [`-${name}`, value]);
    const child = new Child('pocketsphinx_batch', words);
    assert.equal((await child.ended).code, 0, child.err.slice(-500));
    return segmentsOf(await readFile(`${folder}/words`, 'utf8'));
  } finally {
    await rm(folder, { recursive: true });
  }
}
