// Turns a viewer's notes into figures. It does not know which player they are of.
import { range, sum } from '../lib/run.mjs';

const STALL_S = 0.2; // a picture that is less late is no stall
const STALL = 'stall';
const RECOVERED = { delay: 1, seconds: 5 };

export const mean = (values) => sum(values, Number) / values.length;
const within = (notes, from, to) => notes.filter(({ at }) => at >= from && at < to);
const known = (samples, name) => samples.map((sample) => sample[name]).filter(Number.isFinite);

/** Divides the time into { from, to, state }. A state is a quality, or STALL. */
function spansOf(moves, end) {
  const spans = [];
  let last = { at: 0, quality: STALL };
  for (const move of [...moves, { at: end, seconds: 0 }]) {
    const due = last.at + move.seconds;
    const stop = move.at - due > STALL_S ? due : move.at;
    spans.push({ from: last.at, to: stop, state: last.quality });
    if (stop < move.at) spans.push({ from: stop, to: move.at, state: STALL });
    last = move;
  }
  return spans;
}

function secondsIn(spans, state, from, to) {
  const overlap = (span) => Math.max(0, Math.min(to, span.to) - Math.max(from, span.from));
  return sum(
    spans.filter((span) => span.state === state),
    overlap,
  );
}

/** Infinity if the source does not play with a low delay for some seconds in a row. */
function recovery(line, spans, samples) {
  const lasts = ({ at }) => {
    const end = at + RECOVERED.seconds;
    const isBest = spans.every((s) => s.state === 'source' || s.to <= at || s.from >= end);
    return isBest && within(samples, at, end).every(({ delay }) => delay < RECOVERED.delay);
  };
  const first = within(samples, line.calmAt, line.to - RECOVERED.seconds).find(lasts);
  return first ? first.at - line.calmAt : Infinity;
}

/** `rates`: kbit/s by quality. A figure that could not be measured is NaN. */
export function figuresOf(line, { moves, samples }, rates) {
  const spans = spansOf(moves, line.to);
  const seconds = (state) => secondsIn(spans, state, line.from, line.to);
  const played = sum(Object.keys(rates), seconds);
  const kbits = sum(Object.entries(rates), ([quality, kbit]) => seconds(quality) * kbit);
  const errors = known(samples, 'cents').map(Math.abs);
  return {
    start: moves[0]?.at ?? Infinity,
    stall: seconds(STALL),
    firstMinuteStall: secondsIn(spans, STALL, line.from, line.from + 60),
    kbit: played > 0 ? kbits / played : 0,
    soundShare: seconds('audio') / (line.to - line.from),
    delay: mean(known(within(samples, line.from, line.to), 'delay')),
    cents: errors.length > 0 ? Math.max(...errors) : NaN,
    recover: line.calmAt && recovery(line, spans, samples),
  };
}

/** A heading, and a row for each second. */
export function traceOf(line, { moves, samples }) {
  const spans = spansOf(moves, line.to);
  const fixed = (value, digits) => (Number.isFinite(value) ? value.toFixed(digits) : '-');
  const rows = range(Math.floor(line.to)).map((second) => {
    const own = within(samples, second, second + 1);
    const last = own.at(-1) ?? {};
    return [
      second,
      fixed(line.steps.findLast(({ at }) => at <= second + 0.5).kbit, 0),
      within(moves, second, second + 1).at(-1)?.quality ?? '-',
      fixed(last.buffer, 2),
      fixed(last.delay, 2),
      fixed(mean(known(own, 'speed')), 2),
      fixed(secondsIn(spans, STALL, second, second + 1), 2),
      fixed(Math.max(...known(own, 'cents').map(Math.abs)), 1),
      last.mode ?? '',
    ];
  });
  const heading = 'second kbit/s quality buffer delay speed stalled cents page'.split(' ');
  return [heading, ...rows].map((row) => row.map((cell) => String(cell).padStart(7)).join(' '));
}
