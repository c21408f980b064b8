// WAV files with one channel of 16 bits at 16 kHz.
import assert from 'node:assert/strict';

export const RATE = 16000;
export const BYTES_PER_SECOND = 2 * RATE;

const FORMAT = Buffer.alloc(16);
FORMAT.writeUInt16LE(1, 0); // PCM
FORMAT.writeUInt16LE(1, 2); // channels
FORMAT.writeUInt32LE(RATE, 4);
FORMAT.writeUInt32LE(BYTES_PER_SECOND, 8);
FORMAT.writeUInt16LE(2, 12); // bytes of a sample
FORMAT.writeUInt16LE(16, 14); // its bits

function chunk(name, ...parts) {
  const content = Buffer.concat(parts);
  const head = Buffer.alloc(8, name);
  head.writeUInt32LE(content.length, 4);
  return Buffer.concat([head, content]);
}

export const wavOf = (samples) =>
  chunk('RIFF', Buffer.from('WAVE'), chunk('fmt ', FORMAT), chunk('data', samples));

/** Throws for any other file, and for wrong lengths. */
export function samplesOf(wav) {
  assert.equal(wav.toString('latin1', 0, 4) + wav.toString('latin1', 8, 12), 'RIFFWAVE');
  assert.equal(wav.readUInt32LE(4), wav.length - 8, 'the length of the file');
  const chunks = {};
  for (let at = 12; at < wav.length;) {
    const length = wav.readUInt32LE(at + 4);
    assert.ok(at + 8 + length <= wav.length, 'the length of a chunk');
    chunks[wav.toString('latin1', at, at + 4)] = wav.subarray(at + 8, at + 8 + length);
    at += 8 + length + (length % 2);
  }
  assert.deepEqual(chunks['fmt ']?.subarray(0, FORMAT.length), FORMAT, 'the format');
  assert.ok(chunks.data?.length > 0, 'samples');
  return chunks.data;
}
