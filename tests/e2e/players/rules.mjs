// Rules for what presentation.mjs loads. Each returns what breaks it.
// "RFC" names sections of draft-pantos-hls-rfc8216bis-22, and "Apple" items of the HLS Authoring
// Specification for Apple Devices. The others are Weir's own.
import { syntaxRules } from './syntax.mjs';

const STEP_MAX_S = 0.003;
const ROUNDING_S = 2e-6;
const PART_SHARE_MIN = 0.85;

const sum = (numbers) => numbers.reduce((total, each) => total + each, 0);
const lengthOf = (segments) => sum(segments.map(({ duration }) => duration));
const differs = (values) => (new Set(values).size > 1 ? [{ url: values.join(' and ') }] : []);
const sizeOf = (variant) => variant.RESOLUTION.split('x').map(Number);
const isVideo = ({ width }) => width !== undefined;
const isIFrames = ({ tags }) => 'I-FRAMES-ONLY' in tags;
const isVod = ({ tags }) => tags['PLAYLIST-TYPE'] === 'VOD';
const loadedOf = (playlist) => playlist?.segments.filter(({ media }) => media) ?? [];
const tracksOf = (entry) => loadedOf(entry.playlist).flatMap(({ media }) => media.tracks);
const videos = (p) => p.variants.filter((variant) => variant.RESOLUTION);
const segments = (p) => p.playlists.flatMap((playlist) => playlist.segments);
const whole = (p) => p.playlists.filter((playlist) => !isIFrames(playlist));
const live = (p) => p.playlists.filter(({ isLive }) => isLive);
const withParts = (p) => live(p).filter(({ partTarget }) => partTarget > 0);
const groupOf = (p, { TYPE, 'GROUP-ID': id }) =>
  p.renditions.filter((each) => each.TYPE === TYPE && each['GROUP-ID'] === id);
const subtitles = (p) =>
  p.renditions.filter(({ TYPE }) => TYPE === 'SUBTITLES').map(({ playlist }) => playlist);
const audioOf = (p, variant) =>
  p.renditions.filter((each) => each.TYPE === 'AUDIO' && each['GROUP-ID'] === variant.AUDIO);

/** Segments that have loaded, and follow a loaded one without a discontinuity. */
function continuations(p) {
  return whole(p).flatMap(({ segments: all }) =>
    all
      .map((segment, i) => ({ ...segment, before: all[i - 1]?.media }))
      .filter(({ media, before, isDiscontinuity }) => media && before && !isDiscontinuity),
  );
}

/** A part may be short if it is independent, is or precedes a gap, or may end its segment. */
function hasShortPart({ parts, partTarget }) {
  return parts.some((part, i) => {
    const next = parts[i + 1];
    if (next?.parent !== part.parent || part.INDEPENDENT || part.GAP || next.GAP) return false;
    return part.DURATION < PART_SHARE_MIN * partTarget - ROUNDING_S;
  });
}

/** Subtitles and I-frames of a recording may have a target duration of their own. */
function sharingTarget(p) {
  const isExempt = (each) => isVod(each) && (isIFrames(each) || subtitles(p).includes(each));
  return p.playlists.filter((each) => !isExempt(each));
}

/** The peak is over neighbours that last from 0.5 target durations to 1.5 plus 0.5 s (RFC 4.1). */
function bitratesOf(playlist) {
  const all = loadedOf(playlist);
  const rate = (some) => sum(some.map(({ media }) => media.bits)) / (lengthOf(some) || 1);
  const runs = all.flatMap((_, i) => [1, 2, 3, 4].map((n) => all.slice(i, i + n)));
  const fits = (run) =>
    lengthOf(run) >= 0.5 * playlist.target && lengthOf(run) <= 1.5 * playlist.target + 0.5;
  return { average: rate(all), peak: Math.max(rate(all), ...runs.filter(fits).map(rate)) };
}

/** Variants whose measured bitrate, audio included, is outside these shares of the declared one. */
function misdeclared(p, kind, attribute, [least, most], applies) {
  return p.variants.filter((variant) => {
    if (!variant.playlist || !applies(variant.playlist)) return false;
    const audio = audioOf(p, variant).map(({ playlist }) => bitratesOf(playlist)[kind]);
    const share = (bitratesOf(variant.playlist)[kind] + Math.max(0, ...audio)) / variant[attribute];
    return share < least || share > most;
  });
}

export const rules = {
  ...syntaxRules,
  'RFC 3.1.2: each fMP4 segment has an EXT-X-MAP': (p) =>
    p.playlists
      .filter((each) => !subtitles(p).includes(each))
      .flatMap((each) => each.segments.filter(({ init }) => !init)),
  'RFC 4.4.3.1: no segment exceeds the target duration': (p) =>
    p.playlists.flatMap((each) =>
      each.segments.filter((s) => Math.round(s.duration) > each.target),
    ),
  'RFC 4.4.3.8: CAN-SKIP-UNTIL is at least six target durations': (p) =>
    p.playlists.filter(({ control, target }) => control['CAN-SKIP-UNTIL'] < 6 * target),
  'RFC 4.4.3.8: HOLD-BACK is at least three target durations': (p) =>
    p.playlists.filter(({ control, target }) => control['HOLD-BACK'] < 3 * target),
  'RFC 4.4.4.9: a part has 85 % of the part target': (p) => withParts(p).filter(hasShortPart),
  'RFC 4.4.4.9: no part exceeds the part target': (p) =>
    withParts(p).filter((each) => each.parts.some((part) => part.DURATION > each.partTarget)),
  'RFC 4.4.6.1: a default rendition does not refuse AUTOSELECT': (p) =>
    p.renditions.filter((each) => each.DEFAULT === 'YES' && each.AUTOSELECT === 'NO'),
  'RFC 4.4.6.1.1: a group has distinct names': (p) =>
    p.renditions.filter((one) => groupOf(p, one).some((r) => r !== one && r.NAME === one.NAME)),
  'RFC 4.4.6.1.1: a group has at most one default': (p) =>
    p.renditions.filter((one) => groupOf(p, one).filter((r) => r.DEFAULT === 'YES').length > 1),
  'RFC 4.4.6.2: a variant names groups that exist': (p) =>
    p.variants.filter((variant) =>
      ['AUDIO', 'SUBTITLES'].some(
        (type) =>
          variant[type] &&
          !p.renditions.some((each) => each.TYPE === type && each['GROUP-ID'] === variant[type]),
      ),
    ),
  'RFC 6.2.1: all that is listed loads': (p) => [
    ...p.entries.filter(({ playlist }) => !playlist),
    ...segments(p).filter(({ media, isGap }) => !media && !isGap),
  ],
  'RFC 6.2.2: three target durations remain after a removal': (p) =>
    live(p).filter(
      ({ tags, segments: all, target }) =>
        tags['MEDIA-SEQUENCE'] > 0 && lengthOf(all) < 3 * target - 0.1,
    ),
  'RFC 6.2.4: CODECS has every format': (p) =>
    [...p.variants, ...p.iframes].filter((entry) =>
      [entry, ...audioOf(p, entry)]
        .flatMap(tracksOf)
        .some(({ codec }) => !entry.CODECS?.toLowerCase().includes(codec.toLowerCase())),
    ),
  'RFC 6.2.4: all playlists have one target duration': (p) =>
    differs(sharingTarget(p).map(({ target }) => target)),
  'RFC 6.2.4: all playlists have one EXT-X-PLAYLIST-TYPE': (p) =>
    differs(p.playlists.map(({ tags }) => tags['PLAYLIST-TYPE'])),
  'RFC 6.2.4: all playlists have dates, or none': (p) =>
    differs(p.playlists.map(({ tags }) => 'PROGRAM-DATE-TIME' in tags)),
  'RFC 6.2.4: all playlists have one EXT-X-SERVER-CONTROL': (p) =>
    differs(p.playlists.map(({ tags }) => tags['SERVER-CONTROL'])),
  // The RFC compares equal content. Weir gives that equal numbers.
  'RFC 6.2.4: all playlists have the same discontinuities': (p) =>
    segments(p).filter((one) =>
      segments(p).some((s) => s.number === one.number && s.discontinuities !== one.discontinuities),
    ),
  'RFC B.1: a playlist with parts has a hint': (p) =>
    withParts(p).filter(({ parts, tags }) => parts.length > 0 && !('PRELOAD-HINT' in tags)),
  'RFC B.1: playlists beside parts report all but I-frames': (p) =>
    (withParts(p).length > 0 ? live(p) : []).filter((one) =>
      whole(p).some((other) => other !== one && !one.reports.includes(other.url)),
    ),
  'Apple 1.26: the average of a recording is within 10 %': (p) =>
    misdeclared(p, 'average', 'AVERAGE-BANDWIDTH', [0.9, 1.1], isVod),
  'Apple 1.27: the peak of a recording is within 10 %': (p) =>
    misdeclared(p, 'peak', 'BANDWIDTH', [0.9, 1.1], isVod),
  'Apple 1.29: the live peak is below 125 %': (p) =>
    misdeclared(p, 'peak', 'BANDWIDTH', [0, 1.25], (playlist) => !isVod(playlist)),
  'Apple 2.3, 9.6: the audio of a variant is stereo AAC': (p) =>
    p.variants.filter((variant) =>
      tracksOf(variant).some((t) => !isVideo(t) && (t.codec !== 'mp4a' || t.channels > 2)),
    ),
  'Apple 6.1: video has an I-frame playlist': (p) => (p.iframes.length > 0 ? [] : videos(p)),
  'Apple 6.8: an I-frame playlist says so, and has one frame in each segment': (p) =>
    p.iframes.filter(
      (entry) =>
        entry.playlist &&
        (!isIFrames(entry.playlist) || tracksOf(entry).some(({ samples }) => samples !== 1)),
    ),
  'Apple 7.3: decode times continue': (p) =>
    continuations(p).filter(({ media, before }) =>
      media.tracks.some((t, i) => !(Math.abs(t.start - before.tracks[i]?.end) < STEP_MAX_S)),
    ),
  'Apple 7.4: a segment begins with a keyframe': (p) =>
    segments(p).filter(({ media }) => media?.tracks.some((t) => isVideo(t) && !t.startsWithKey)),
  'Apple 8.1: EXTINF is exact to a frame': (p) =>
    whole(p)
      .flatMap(loadedOf)
      .filter(({ media, duration }) =>
        media.tracks
          .filter(isVideo)
          .some((t) => Math.abs(t.end - t.start - duration) > duration / t.samples),
      ),
  'Apple 8.4: a live playlist has dates': (p) =>
    live(p).filter(({ tags }) => !('PROGRAM-DATE-TIME' in tags)),
  'Apple 8.7: the playlists of a recording are equally long': (p) => {
    const lengths = p.playlists.filter(isVod).map((each) => lengthOf(each.segments));
    return Math.max(...lengths) - Math.min(...lengths) > 0.1 ? differs(lengths) : [];
  },
  'Apple 8.10: each rendition has a LANGUAGE': (p) => p.renditions.filter((each) => !each.LANGUAGE),
  'Apple 8.11: a live playlist has six segments': (p) =>
    live(p).filter((each) => each.segments.length < 6),
  'Apple 8.13: another encoding follows a discontinuity': (p) =>
    continuations(p).filter(({ media, before }) =>
      media.tracks.some(({ encoding }, i) => encoding !== before.tracks[i]?.encoding),
    ),
  'Apple 8.17: a live playlist has EXT-X-DISCONTINUITY-SEQUENCE': (p) =>
    live(p).filter(({ tags }) => !('DISCONTINUITY-SEQUENCE' in tags)),
  'Apple 9.1, 9.2, 9.14, 9.15: a variant has all its attributes': (p) =>
    p.variants.filter((variant) => {
      const forVideo = tracksOf(variant).some(isVideo) ? ['RESOLUTION', 'FRAME-RATE'] : [];
      return ['CODECS', 'AVERAGE-BANDWIDTH', ...forVideo].some((name) => !variant[name]);
    }),
  'Apple 9.16: all video has a VIDEO-RANGE, or none': (p) =>
    differs(videos(p).map((variant) => 'VIDEO-RANGE' in variant)),
  'Apple 9.19: all variants have a SCORE, or none': (p) =>
    differs(p.variants.map((variant) => 'SCORE' in variant)),
  'Apple 14.3: PART-HOLD-BACK is three part targets': (p) =>
    withParts(p).filter((each) => !(each.control['PART-HOLD-BACK'] >= 3 * each.partTarget - 1e-6)),
  'a recording has no gaps': (p) =>
    p.playlists.filter(isVod).flatMap((each) => each.segments.filter(({ isGap }) => isGap)),
  'a smaller picture has lower bitrates': (p) =>
    videos(p).filter((variant, i, all) =>
      ['BANDWIDTH', 'AVERAGE-BANDWIDTH'].some(
        (name) => i > 0 && Number(variant[name]) >= Number(all[i - 1][name]),
      ),
    ),
  'all variants have one aspect ratio': (p) => {
    const ratios = videos(p).map((variant) => sizeOf(variant).reduce((w, h) => w / h));
    return Math.max(...ratios) / Math.min(...ratios) > 1.1 ? differs(ratios) : [];
  },
};

/** The broken rules, each with its first example. */
export function validate(presentation) {
  return Object.fromEntries(
    Object.entries(rules).flatMap(([name, check]) =>
      check(presentation)
        .slice(0, 1)
        .map(({ url }) => [name, url]),
    ),
  );
}
