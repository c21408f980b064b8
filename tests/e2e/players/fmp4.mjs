// Measures fragmented MP4 (ISO/IEC 14496-12), without any of Weir's code.
const TRUN_FIELDS = { duration: 0x100, size: 0x200, flags: 0x400, composition: 0x800 };
const NOT_SYNC = 0x10000;
const VIDEO_ENTRY_BYTES = 78;

function* children(bytes) {
  for (let at = 0; at + 8 <= bytes.length;) {
    const end = at + Math.max(8, bytes.readUInt32BE(at));
    yield { type: bytes.toString('latin1', at + 4, at + 8), body: bytes.subarray(at + 8, end) };
    at = end;
  }
}

/** The bodies of all boxes at a path such as `moov/trak`. */
function find(bytes, path) {
  const step = (bodies, name) =>
    bodies
      .flatMap((each) => [...children(each)].filter(({ type }) => type === name))
      .map(({ body }) => body);
  return path.split('/').reduce(step, [bytes]);
}

function describe(trak) {
  const [{ type, body }] = children(find(trak, 'mdia/minf/stbl/stsd')[0].subarray(8));
  const track = {
    id: find(trak, 'tkhd')[0].readUInt32BE(12),
    timescale: find(trak, 'mdia/mdhd')[0].readUInt32BE(12),
    codec: type,
    encoding: body.toString('hex'),
  };
  if (find(trak, 'mdia/hdlr')[0].toString('latin1', 8, 12) !== 'vide')
    return { ...track, channels: body.readUInt16BE(16) };
  const [config] = find(body.subarray(VIDEO_ENTRY_BYTES), 'avcC');
  const codec = config ? `${type}.${config.toString('hex', 1, 4)}` : type;
  return { ...track, codec, width: body.readUInt16BE(24), height: body.readUInt16BE(26) };
}

/** Of an init segment. Video has a `width`, and audio has `channels`. */
export const tracksOf = (init) => find(init, 'moov/trak').map(describe);

function samplesOf(trun) {
  const flags = trun.readUInt32BE(0);
  const fields = Object.keys(TRUN_FIELDS).filter((name) => flags & TRUN_FIELDS[name]);
  const first = 8 + (flags & 1 ? 4 : 0) + (flags & 4 ? 4 : 0);
  return Array.from({ length: trun.readUInt32BE(4) }, (_, row) => {
    const at = first + 4 * row * fields.length;
    return Object.fromEntries(fields.map((name, i) => [name, trun.readUInt32BE(at + 4 * i)]));
  });
}

/** Adds to each track what the segment has of it: `samples`, and its decode times in seconds. */
export function measure(segment, tracks) {
  return tracks.map((track) => {
    const runs = find(segment, 'moof/traf')
      .filter((traf) => find(traf, 'tfhd')[0].readUInt32BE(4) === track.id)
      .map((traf) => ({
        start: Number(find(traf, 'tfdt')[0].readBigUInt64BE(4)),
        samples: samplesOf(find(traf, 'trun')[0]),
      }));
    if (runs.length === 0) return { ...track, samples: 0 };
    const last = runs.at(-1);
    const end = last.samples.reduce((sum, { duration }) => sum + duration, last.start);
    return {
      ...track,
      samples: runs.reduce((sum, { samples }) => sum + samples.length, 0),
      start: runs[0].start / track.timescale,
      end: end / track.timescale,
      startsWithKey: (runs[0].samples[0].flags & NOT_SYNC) === 0,
    };
  });
}
