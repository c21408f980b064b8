// What makes a cell of the matrix pass.
import assert from 'node:assert/strict';
import { LOW_LINES } from './film.mjs';
import { lastFrameOf, segmentOf, toneOf } from './marks.mjs';

/** Players stop with the shorter track, and some don't empty their decoder. */
const FRAMES_UNSHOWN = 7;

const ascends = (numbers) => numbers.every((number, i) => i === 0 || number >= numbers[i - 1]);

function isSubsequence(some, all) {
  let found = 0;
  for (const one of all) if (one === some[found]) found++;
  return found === some.length;
}

export const showsEnd = ({ frames }, lastFrame) => frames.at(-1) >= lastFrame - FRAMES_UNSHOWN;

/** Chromium's native HLS has no menu of qualities. */
export const hasLowest = ({ player, lines }) => player === 'native' || lines.has(LOW_LINES);

/**
 * `expected` has:
 * - `spans`: lists of segments. The player shows something of each list, and sounds all of it.
 * - `lastFrame`: the end of the video, unless that is the end of the last list.
 * - `cut`: segments that it must not show.
 * - `isLive`: after a stall, it may repeat frames of the segment that it is in.
 * - `wantsLowest`: it shows the lowest quality.
 *
 * `bug` is from bugs.mjs.
 */
export function assertCell(viewing, expected, bug = {}) {
  const { spans, cut = [], lastFrame = lastFrameOf(spans.at(-1).at(-1)) } = expected;
  const { frames, segments, tones, errors, missed } = viewing;
  const check = (is, fault) => assert.ok(is, `It ${fault}. ${viewing}`);
  const isShown = (segment) => segments.includes(segment);

  check(frames.length > 0 && tones.length > 0, 'does not start');
  check(!cut.some(isShown), 'shows cut video');
  check(ascends(expected.isLive ? frames.map(segmentOf) : frames), 'goes back');
  if (bug.mayHang) return;

  check(!missed, `never reaches ${missed}`);
  check(viewing.isOver || bug.mayStayOpen, 'does not end');
  check(
    errors.every((error) => bug.reports?.test(error)),
    'reports an error',
  );
  if (expected.wantsLowest) check(hasLowest(viewing), 'lacks the lowest quality');
  if (bug.missesEnd) return;

  for (const span of spans) check(span.some(isShown), `misses the segments ${span}`);
  check(isSubsequence(spans.flat().map(toneOf), tones), 'misses audio');
  check(showsEnd(viewing, lastFrame), `ends before frame ${lastFrame}`);
}
