// Captions a live channel with a Vosk server: docs/streaming/captions.md.
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { Vosk, type Answer } from './vosk.js';
import { Channel, Refusal, SAMPLE_RATE, type Cue } from './weir.js';

const WORDS_PER_CUE = 12;
const BYTES_PER_S = 2 * SAMPLE_RATE;
const PIECE_BYTES = BYTES_PER_S / 2;
const RETRY_MS = 2000;

/** Its cues grow with each guess, and get their exact times at its end. */
class Sentence {
  private readonly id = randomUUID();
  private readonly sent: string[] = [];

  /** `zeroMs` is the date of the recogniser's second 0, `nowMs` that of the last piece. */
  *changes({ partial, result = [] }: Answer, zeroMs: number, nowMs: number): Generator<Cue> {
    const words = partial?.match(/\S+/g) ?? result.map(({ word }) => word);
    for (let i = 0; i < Math.max(this.sent.length, words.length / WORDS_PER_CUE); i++) {
      const range = [i * WORDS_PER_CUE, (i + 1) * WORDS_PER_CUE] as const;
      const cue = { id: `${this.id}-${i}`, text: words.slice(...range).join(' ') };
      const timed = result.slice(...range);
      if (timed.length > 0) {
        const [start, end] = [timed[0].start, timed[timed.length - 1].end];
        yield { ...cue, start_ms: zeroMs + 1000 * start, end_ms: zeroMs + 1000 * end };
      } else if (cue.text !== this.sent[i]) {
        yield i < this.sent.length ? cue : { ...cue, start_ms: nowMs };
      }
      this.sent[i] = cue.text;
    }
  }
}

async function caption(channel: Channel, language: string, recogniser: string): Promise<void> {
  let vosk: Vosk | undefined;
  let sentence = new Sentence();
  let sentMs = 0;
  try {
    for await (const { dateMs, samples } of channel.sound()) {
      vosk ??= await Vosk.connect(recogniser, SAMPLE_RATE);
      const zeroMs = dateMs - sentMs;
      for (let at = 0; at < samples.length; at += PIECE_BYTES) {
        const piece = samples.subarray(at, at + PIECE_BYTES);
        const answer = await vosk.recognise(piece);
        for (const cue of sentence.changes(answer, zeroMs, zeroMs + sentMs)) {
          await channel.send(language, cue);
        }
        if (answer.partial === undefined) sentence = new Sentence();
        sentMs += (1000 * piece.length) / BYTES_PER_S;
      }
    }
  } finally {
    vosk?.close();
  }
}

const [site, name, language, recogniser] = process.argv.slice(2);
const token = process.env.WEIR_TOKEN;
if (!recogniser || !token) {
  console.error('usage: WEIR_TOKEN=... npm start SITE_URL CHANNEL LANGUAGE VOSK_URL');
  process.exit(2);
}
for (let last = ''; ; await sleep(RETRY_MS)) {
  await caption(new Channel(site, name, token), language, recogniser).catch((error: Error) => {
    if (error.message !== last) console.error(error.message, String(error.cause ?? ''));
    if (error instanceof Refusal) process.exit(1);
    last = error.message;
  });
}
