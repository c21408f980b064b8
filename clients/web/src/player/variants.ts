// The renditions that a master playlist offers.
import { SOUND, SOURCE, type Quality } from './control/types';

const LIVE_AUDIO = 'audiolive';
const SOUND_BIT_RATE = 130_000; // if the playlist does not say it
const PEAK = 1.3; // the largest segment, over the bitrate of lasting motion
const RAISED = 1.1; // nodes before 0.6 make both equal
const RAISED_ERROR = 0.0001;
const STEP = 0.9; // a still picture gives all qualities one bit rate

export interface Variant {
  /** Of the rendition: "source", "720p60", "audio". */
  name: string;
  url: string;
  codecs: string;
  /** Of the shorter side; 0: sound alone. */
  lines: number;
  rate: number;
  /** As in `Quality`, in bit/s; 0: unknown. */
  bitRate: number;
  average: number;
  language?: string;
}

export interface Offer {
  /** The best first. */
  videos: Variant[];
  /** Sound alone: the encoder's first track, then its others. */
  sounds: Variant[];
}

/** False if the video contains the recorded audio track, and live viewers get another one. */
export function containsFirstTrack({ sounds }: Offer): boolean {
  return sounds[0]?.name !== LIVE_AUDIO;
}

export function renditionOf(url: string): string {
  return /([^/]*)\.m3u8/.exec(url)?.[1] ?? '';
}

export function parseMaster(text: string, base: string): Offer {
  const rows = text.split(/\r?\n/);
  const all = rows.flatMap((row, i): Variant[] => {
    const value = (name: string) =>
      new RegExp(`[:,]${name}=("[^"]*"|[^,]*)`).exec(row)?.[1]?.replaceAll('"', '');
    const audioUri = value('TYPE') === 'AUDIO' ? value('URI') : undefined;
    const uri = row.startsWith('#EXT-X-STREAM-INF') ? rows[i + 1] : audioUri;
    if (!uri) return [];
    const average = Number(value('AVERAGE-BANDWIDTH') ?? 0);
    return [
      {
        name: renditionOf(uri),
        url: new URL(uri, base).href,
        codecs: value('CODECS') ?? '',
        language: value('LANGUAGE'),
        average,
        bitRate: Math.max(average, Number(value('BANDWIDTH') ?? 0) / PEAK),
        lines: Math.min(...(value('RESOLUTION') ?? '0').split('x').map(Number)),
        rate: Number(value('FRAME-RATE') ?? 0),
      },
    ];
  });
  return { videos: all.filter((v) => v.lines > 0), sounds: all.filter((v) => v.lines === 0) };
}

/** Of its timed text. That of the encoder's captions is undetermined. */
export function textLanguages(master: string): string[] {
  const rows = master.split('\n').filter((row) => !row.includes('NAME="Captions"'));
  return rows.flatMap((row) => /TYPE=SUBTITLES.*LANGUAGE="([^"]+)"/.exec(row)?.[1] ?? []);
}

/** The languages whose text comes from speech recognition. */
export function automaticLanguages(master: string): string[] {
  const rows = master.split('\n').filter((row) => row.includes('public.machine-generated'));
  return textLanguages(rows.join('\n'));
}

/** "720p60" */
export function label({ lines, rate }: Variant): string {
  return `${lines}p${rate > 40 ? Math.round(rate) : ''}`;
}

/** The master playlist puts a source that shows a still picture just above the next quality. */
function isRaised(source: Variant, next: Variant | undefined): boolean {
  const ratio = source.bitRate / (next?.bitRate ?? NaN);
  return ratio === 1 || Math.abs(ratio - RAISED) < RAISED_ERROR;
}

/** The steps from the best quality down to sound alone. */
export function ladderOf(
  { videos, sounds }: Offer,
  isUsable: (name: string) => boolean,
): Quality[] {
  const ladder: Quality[] = [];
  let declared = Infinity;
  for (const { name, bitRate, average } of videos) {
    if (!isUsable(name) || STEP * bitRate > declared) continue;
    declared = bitRate;
    const stepped = Math.min(bitRate, STEP * (ladder[ladder.length - 1]?.bitRate ?? Infinity));
    ladder.push({ name, bitRate: stepped, average: Math.min(average || stepped, stepped) });
  }
  if (ladder[0]?.name === SOURCE && isRaised(videos[0]!, videos[1])) ladder[0].isPeakRaised = true;
  const lowest = ladder[ladder.length - 1];
  const hasSound = videos[0]?.codecs.includes(',') ?? false;
  if (!lowest || !hasSound || !isUsable(SOUND)) return ladder;
  return [
    ...ladder,
    { name: SOUND, bitRate: Math.min(sounds[0]?.bitRate || SOUND_BIT_RATE, STEP * lowest.bitRate) },
  ];
}
