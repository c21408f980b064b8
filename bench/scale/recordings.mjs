// The records of generated recordings. They have one segment each, and no media files.
import { field, fixed64 } from '../years/records.mjs';

const SEGMENT_US = 2_000_000;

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
const SEGMENT =
  field(5, SEGMENT_US) + field(7, 1000) + field(9, 1) + field(10, 1) + field(13, 'n1');

/** One stream that is divided again and again needs the fewest records: four for a recording. */
function* bodiesOf({ first, count }, session, titleOf) {
  const worker = field(1, session + 1);
  yield field(2, field(1, 'n1'), fixed64(2, idOf(first))); // SessionClaim
  yield field(3, field(1, session), field(2, 'n1')); // TranscodeAssign
  for (let msn = 0; msn < count; msn++) {
    const id = idOf(first + msn);
    const folder = Buffer.from(id).reverse().toString('hex');
    const place = field(3, msn) + field(6, msn * SEGMENT_US) + field(14, Date.now());
    if (msn > 0) yield field(8, worker, fixed64(2, id)); // BroadcastDivide
    yield field(4, worker, RENDITION, field(9, `${folder}/init.mp4`), field(12, msn));
    yield field(5, worker, SEGMENT, place, field(11, `${folder}/0.m4s`)); // PartCommitted
    yield field(21, fixed64(1, id), field(2, titleOf(first + msn))); // BroadcastInfo
  }
  yield field(6, field(1, session), field(2, 'unpublished')); // BroadcastEnd
}

/** For the only partition of `lifecycle`, from this offset on. Nothing else may write meanwhile. */
export function* recordingRecords(channels, firstOffset, titleOf) {
  let offset = firstOffset;
  for (const channel of channels) {
    for (const body of bodiesOf(channel, offset, titleOf)) {
      yield [channel.name, field(1, channel.name) + body];
      offset++;
    }
  }
}
