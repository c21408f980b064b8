// The text of a CSV or JSON file, as exports, spreadsheets and editors save it.
import { LIMITS } from '../limits';
import type { SourceFile } from '../types';
import { readWhole } from './pieces';

function strictly(encoding: string, bytes: Uint8Array): string | undefined {
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch {
    return undefined;
  }
}

/** Japanese Windows saves tables and names in Shift JIS. Western text never decodes to kana. */
export function japanese(bytes: Uint8Array): string | undefined {
  const text = strictly('shift_jis', bytes);
  return /[ぁ-ん]|[ァ-ー]{2}/.test(text ?? '') ? text : undefined;
}

function decode(bytes: Uint8Array): string {
  const [first, second] = bytes;
  if (first === 0xff || second === 0) return new TextDecoder('utf-16le').decode(bytes);
  if (first === 0xfe || first === 0) return new TextDecoder('utf-16be').decode(bytes);
  const text = strictly('utf-8', bytes) ?? japanese(bytes);
  return text ?? new TextDecoder('windows-1252').decode(bytes);
}

/** Parsed values take far more memory than their text, so their separators are counted first. */
export function countOf(text: string, separators: string): number {
  let count = 0;
  for (const separator of separators) {
    for (let at = -1; (at = text.indexOf(separator, at + 1)) >= 0;) count++;
  }
  return count;
}

export async function readText(file: SourceFile): Promise<string> {
  const blob = await readWhole(file, LIMITS.textBytes);
  return decode(new Uint8Array(await blob.arrayBuffer()));
}
