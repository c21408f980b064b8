// The text of a CSV or JSON file, as exports, spreadsheets and editors save it.
import { LIMITS } from '../limits';
import type { SourceFile } from '../types';
import { readWhole } from './pieces';

function decode(bytes: Uint8Array): string {
  const [first, second] = bytes;
  if (first === 0xff || second === 0) return new TextDecoder('utf-16le').decode(bytes);
  if (first === 0xfe || first === 0) return new TextDecoder('utf-16be').decode(bytes);
  try {
    return new TextDecoder('utf-8', { fatal: true }).decode(bytes);
  } catch {
    return new TextDecoder('windows-1252').decode(bytes);
  }
}

export async function readText(file: SourceFile): Promise<string> {
  const blob = await readWhole(file, LIMITS.textBytes);
  return decode(new Uint8Array(await blob.arrayBuffer()));
}
