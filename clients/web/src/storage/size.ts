// Sizes of files and recordings, for people.
import { number } from '../app/format';

export const MIB = 2 ** 20;

export function size(bytes: number): string {
  return bytes < 10_000 * MIB
    ? `${number(Math.ceil(bytes / MIB))} MiB`
    : `${number(Math.round(bytes / MIB / 1024))} GiB`;
}
