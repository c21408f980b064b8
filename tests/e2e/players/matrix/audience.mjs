// Seven unmodified players that watch one video together: a row of the matrix.
import { until } from '../../lib/cluster.mjs';
import { IN_BROWSER, startBrowser } from './browser.mjs';
import { assertCell, showsEnd } from './checks.mjs';
import { ON_DESKTOP, startDesktop } from './desktop.mjs';
import { Viewing } from './viewing.mjs';

const PLAYERS = [...IN_BROWSER, ...ON_DESKTOP];

class Audience {
  constructor(t, viewings, { wantsLowest, bugs = {} }) {
    Object.assign(this, { t, viewings, wantsLowest, bugs });
  }

  /** Waits for these players. One that stops or hangs instead fails its own cell later. */
  async #wait(viewings, what, passes) {
    const isDone = (viewing) => viewing.isOver || viewing.missed || passes(viewing);
    await until(what, () => viewings.every(isDone)).catch(() => {});
    for (const viewing of viewings) if (!passes(viewing)) viewing.missed ??= what;
  }

  /** Waits until each player shows moving pictures, and sounds. */
  plays() {
    const isPlaying = ({ frames, tones }) => frames.length > 1 && tones.length > 0;
    return this.#wait(this.viewings, 'the start', isPlaying);
  }

  /** Waits until each player passes the test. */
  until(what, passes) {
    const awaited = this.viewings.filter(({ player }) => !this.bugs[player]?.mayHang);
    return this.#wait(awaited, what, passes);
  }

  /** Waits for the end, and checks each cell. checks.mjs describes `expected`. */
  async assertPlayed(expected) {
    const { t, wantsLowest, bugs } = this;
    const isAtEnd = (viewing) =>
      viewing.isOver ||
      (bugs[viewing.player]?.mayStayOpen && showsEnd(viewing, expected.lastFrame));
    await this.until('the end', isAtEnd);
    for (const viewing of this.viewings) {
      const { player } = viewing;
      console.log(`${t.name}: ${viewing}`);
      await t.test(player, () => assertCell(viewing, { ...expected, wantsLowest }, bugs[player]));
    }
  }
}

/**
 * Returns a function that starts all players for the test of one row. With the option `wantsLowest`
 * they choose the lowest quality. `bugs` is from bugs.mjs.
 */
export async function startPlayers(fileTest) {
  const [inBrowser, onDesktop] = [await startBrowser(fileTest), startDesktop(fileTest)];
  return async (t, url, options = {}) => {
    const viewings = PLAYERS.map((player) => new Viewing(player));
    const start = (viewing) => {
      const startOne = IN_BROWSER.includes(viewing.player) ? inBrowser : onDesktop;
      return startOne(viewing, url, options.wantsLowest);
    };
    const closers = await Promise.all(viewings.map(start));
    t.after(() => Promise.all(closers.map((close) => close())));
    return new Audience(t, viewings, options);
  };
}
