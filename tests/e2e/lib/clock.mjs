// Programs with another wall clock, by libfaketime. Don't use the command `faketime`: it fails if
// a killed process with the same id has left its semaphore in /dev/shm.
import assert from 'node:assert/strict';
import { existsSync, readdirSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** The environment of such a program. `settings` are those of libfaketime that give the time. */
export function fakeClock(settings) {
  const library = readdirSync('/usr/lib')
    .map((folder) => join('/usr/lib', folder, 'faketime/libfaketime.so.1'))
    .find((path) => existsSync(path));
  assert.ok(library, 'libfaketime is missing: install the package faketime');
  return {
    LD_PRELOAD: library,
    FAKETIME_DONT_FAKE_MONOTONIC: '1',
    FAKETIME_DONT_RESET: '1',
    ...settings,
  };
}

/** A wall clock that a test moves while its node runs. */
export class MovableClock {
  #file;
  #aheadS = 0;

  /** The environment of that node. The clock's file is in `dir`. */
  environmentIn(dir) {
    this.#file = join(dir, 'clock');
    this.advance(0);
    return fakeClock({ FAKETIME_TIMESTAMP_FILE: this.#file, FAKETIME_NO_CACHE: '1' });
  }

  advance(seconds) {
    this.#aheadS += seconds;
    writeFileSync(`${this.#file}.new`, `+${this.#aheadS}`);
    renameSync(`${this.#file}.new`, this.#file);
  }

  now() {
    return Date.now() + 1000 * this.#aheadS;
  }
}
