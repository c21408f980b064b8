// The records of generated recordings. They have no media files.
import { field, fixed64 } from '../years/records.mjs';

const SEGMENT_US = 2_000_000;
const MINUTE_US = 60_000_000;

/** Eight bytes without a line feed. Neighbours in time are not neighbours in a view. */
const idOf = (i) => (Math.imul(i + 1, 2654435761) >>> 0).toString(16).padStart(8, '0');

const RENDITION = [
  field(3, 'source'),
  field(4, 'avc1.64001f'),
  field(5, 160),
  field(6, 90),
  field(8, 100_000),
  field(10, 1000),
  field(11, 'n1'),
  field(14, 2000),
  field(15, 2000),
].join('');
const SEGMENT = field(7, 1000) + field(9, 1) + field(10, 1) + field(13, 'n1');

/** One segment of 2 s, or one for each minute. */
function timesOf(minutes) {
  if (!minutes) return [field(5, SEGMENT_US)];
  const timeOf = (msn) => field(3, msn) + field(5, MINUTE_US) + field(6, msn * MINUTE_US);
  return Array.from({ length: minutes }, (_, msn) => timeOf(msn));
}

/** SessionClaim, TranscodeAssign, RenditionStart, PartCommitted, BroadcastEnd, BroadcastInfo. */
function bodiesOf(id, session, title, minutes) {
  const worker = field(1, session + 1);
  const folder = Buffer.from(id).reverse().toString('hex');
  return [
    field(2, field(1, 'n1'), fixed64(2, id)),
    field(3, field(1, session), field(2, 'n1')),
    field(4, worker, RENDITION, field(9, `${folder}/init.mp4`)),
    ...timesOf(minutes).map((times, msn) =>
      field(5, worker, times, SEGMENT, field(11, `${folder}/${msn}.m4s`), field(14, Date.now())),
    ),
    field(6, field(1, session), field(2, 'unpublished')),
    field(21, fixed64(1, id), field(2, title)),
  ];
}

/** For the only partition of `lifecycle`, from this offset on. Nothing else may write meanwhile. */
export function* recordingRecords(channels, firstOffset, titleOf) {
  let offset = firstOffset;
  for (const { name, first, count, minutes } of channels) {
    for (let i = first; i < first + count; i++) {
      const bodies = bodiesOf(idOf(i), offset, titleOf(i), minutes);
      yield* bodies.map((body) => [name, field(1, name) + body]);
      offset += bodies.length;
    }
  }
}
