// Rewrites session descriptions (RFC 8866). The result is built from known lines only, so no
// address leaves a page, and a peer's description can't make a browser contact anyone but the node.
import type { Candidate, Credentials } from './messages';

export const AUDIO_BPS = 32_000;

/** How a page reaches the node for one pair. */
export interface Path extends Credentials {
  candidates: Candidate[];
}

type Kind = 'audio' | 'video';

const KINDS: Kind[] = ['audio', 'video'];
const LENGTH_MAX = 32_768;
/** A peer's own parameters could raise the bitrate that it is sent. */
const OPUS_PARAMETERS = `minptime=10;useinbandfec=1;maxaveragebitrate=${AUDIO_BPS}`;
const UDP_PRIORITY = 2_130_706_431;
const TCP_PRIORITY = 1_518_280_447;

const MID = /^a=mid:(\w{1,16})$/;
const FINGERPRINT = /^a=fingerprint:(sha-(?:256|384|512) [\dA-F]{2}(?::[\dA-F]{2}){31,63})$/i;
const SETUP = /^a=setup:(actpass|active|passive)$/;
const OPUS = /^a=rtpmap:(\d{1,3}) opus\/48000\/2$/i;
const VP8 = /^a=rtpmap:(\d{1,3}) VP8\/90000$/i;
const FEEDBACK = /^a=rtcp-fb:(\d{1,3}) (?:nack|nack pli|ccm fir|goog-remb|transport-cc)$/;
const EXTENSION = /^a=extmap:\d{1,2} (\S+)$/;
const EXTENSIONS = [
  'urn:ietf:params:rtp-hdrext:ssrc-audio-level',
  'urn:ietf:params:rtp-hdrext:sdes:mid',
  'http://www.ietf.org/id/draft-holmer-rmcat-transport-wide-cc-extensions-01',
];
/** None of their values can hold an address. */
const COPIED = [
  /^a=(?:sendrecv|sendonly|recvonly|inactive|rtcp-rsize)$/,
  /^a=msid:[\w{}-]{1,64}(?: [\w{}-]{1,64})?$/,
  /^a=ssrc:\d{1,10} cname:[\w{}+/=-]{1,64}$/,
  /^a=ssrc-group:FID \d{1,10} \d{1,10}$/,
];

function find(lines: string[], pattern: RegExp): string | undefined {
  return lines.map((line) => pattern.exec(line)?.[1]).find((value) => value !== undefined);
}

function need(lines: string[], pattern: RegExp): string {
  const value = find(lines, pattern);
  if (value === undefined) throw new Error(`The description has no line like ${pattern.source}.`);
  return value;
}

/** The session's lines, and then those of the audio and of the video. */
function split(sdp: string): string[][] {
  if (sdp.length > LENGTH_MAX) throw new Error('The description is too long.');
  const parts = sdp.split(/\r?\n(?=m=)/).map((part) => part.split(/\r?\n/));
  const kinds = parts.slice(1).map(([first]) => first.split(' ')[0]);
  if (kinds.join() !== 'm=audio,m=video') {
    throw new Error('The description must have one audio and one video section.');
  }
  return parts;
}

/** Opus, or VP8 with its retransmissions. The first payload type is the codec's. */
function codecsOf(kind: Kind, lines: string[]): { types: string[]; lines: string[] } {
  if (kind === 'audio') {
    const opus = need(lines, OPUS);
    return {
      types: [opus],
      lines: [`a=rtpmap:${opus} opus/48000/2`, `a=fmtp:${opus} ${OPUS_PARAMETERS}`],
    };
  }
  const vp8 = need(lines, VP8);
  const codecs = { types: [vp8], lines: [`a=rtpmap:${vp8} VP8/90000`] };
  const rtx = find(lines, new RegExp(`^a=fmtp:(\\d{1,3}) apt=${vp8}(?:;|$)`));
  if (rtx !== undefined) {
    codecs.types.push(rtx);
    codecs.lines.push(`a=rtpmap:${rtx} rtx/90000`, `a=fmtp:${rtx} apt=${vp8}`);
  }
  return codecs;
}

function isCopied(line: string, payloadType: string): boolean {
  return (
    COPIED.some((pattern) => pattern.test(line)) ||
    FEEDBACK.exec(line)?.[1] === payloadType ||
    EXTENSIONS.includes(EXTENSION.exec(line)?.[1] ?? '')
  );
}

function iceLines({ ufrag, password, candidates }: Path): string[] {
  const lines = candidates.map(({ host, port, transport }, index) => {
    const priority = (transport === 'udp' ? UDP_PRIORITY : TCP_PRIORITY) - 256 * index;
    const line = `a=candidate:${index + 1} 1 ${transport} ${priority} ${host} ${port} typ host`;
    return transport === 'tcp' ? `${line} tcptype passive` : line;
  });
  return [`a=ice-ufrag:${ufrag}`, `a=ice-pwd:${password}`, ...lines, 'a=end-of-candidates'];
}

function rebuild(sdp: string, path?: Path): string {
  const [session, ...sections] = split(sdp);
  const mids = sections.map((lines) => need(lines, MID));
  const transport = [...sections[0], ...session];
  const fingerprint = need(transport, FINGERPRINT);
  let setup = need(transport, SETUP);
  // The offerer reaches the node last. If the answerer began the DTLS handshake, its first packets
  // would be lost, and it would repeat them at growing intervals.
  if (path && setup === 'actpass') setup = 'active';
  const result = ['v=0', 'o=- 1 1 IN IP4 0.0.0.0', 's=-', 't=0 0'];
  if (path) result.push('a=ice-lite');
  result.push(`a=group:BUNDLE ${mids.join(' ')}`, 'a=msid-semantic:WMS *');
  sections.forEach((lines, index) => {
    const codecs = codecsOf(KINDS[index], lines);
    result.push(
      `m=${KINDS[index]} 9 UDP/TLS/RTP/SAVPF ${codecs.types.join(' ')}`,
      'c=IN IP4 0.0.0.0',
      ...(path ? iceLines(path) : []),
      `a=fingerprint:${fingerprint}`,
      `a=setup:${setup}`,
      `a=mid:${mids[index]}`,
      'a=rtcp-mux',
      ...codecs.lines,
      ...lines.filter((line) => isCopied(line, codecs.types[0])),
    );
  });
  return `${result.join('\r\n')}\r\n`;
}

/** The browser's own description, as the peer may see it. */
export function forPeer(sdp: string): string {
  return rebuild(sdp);
}

/** A peer's description, with the node as the only address. Throws if it is unusable. */
export function fromPeer(sdp: string, path: Path): string {
  return rebuild(sdp, path);
}

/** The browser's ICE credentials, which only the node gets. */
export function credentialsOf(sdp: string): Credentials {
  const lines = sdp.split(/\r?\n/);
  return { ufrag: need(lines, /^a=ice-ufrag:(\S+)$/), password: need(lines, /^a=ice-pwd:(\S+)$/) };
}
