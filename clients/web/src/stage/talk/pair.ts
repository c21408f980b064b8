// One RTCPeerConnection with another page, through the node. It is negotiated once. After a
// failure, the room replaces the whole pair.
import type { Playout } from '../../studio/capture/lip_sync';
import { Budget, REPORT_MS, encodingFor, type PathReport, type VideoSize } from './budget';
import { credentialsOf, forPeer, fromPeer, type Path } from './descriptions';
import { SOURCE_ID, type PairState, type StageState, type ToNode } from './messages';
import { playoutOf, type Inbound } from './playout';

export interface LocalTracks {
  audio?: MediaStreamTrack;
  video?: MediaStreamTrack;
}

const KINDS = ['audio', 'video'] as const;
const CONNECT_MS = 10_000;
const INTERRUPTION_MS = 2000;
/** With the time for the descriptions, a closed port is named within 5 s. */
const PORT_MS = 4000;
const VIDEO_SILENCE_MS = 3000;
const LEVEL_AGE_MS = 500;

function directionOf(own: number, peer: number): RTCRtpTransceiverDirection {
  if (own === SOURCE_ID) return 'recvonly';
  return peer === SOURCE_ID ? 'sendonly' : 'sendrecv';
}

/** A TURN server's URL that the browser refuses must not block the direct path. */
function openConnection(iceServers: RTCIceServer[]): RTCPeerConnection {
  try {
    return new RTCPeerConnection({ bundlePolicy: 'max-bundle', iceServers });
  } catch {
    return new RTCPeerConnection({ bundlePolicy: 'max-bundle' });
  }
}

const framesOf = ({ video }: Inbound) => video?.framesDecoded ?? 0;

export class Pair {
  readonly peer: number;
  /** The peer's audio and video. The browser keeps the tracks of one stream in sync. */
  stream?: MediaStream;
  playout?: Playout;
  private readonly connection: RTCPeerConnection;
  private readonly path: Path;
  private readonly offers: boolean;
  private readonly id: string;
  private readonly direction: RTCRtpTransceiverDirection;
  /** It only names the stream of the local tracks, which change. */
  private readonly outgoing = new MediaStream();
  private readonly budget = new Budget();
  private local: LocalTracks = {};
  private size: VideoSize = 'small';
  private appliedEncoding = '';
  private hasDescription = false;
  private hasConnected = false;
  private isBroken = false;
  private isReviewing = false;
  private downMs = 0;
  private unansweredMs = 0;
  private aloneMs = 0;
  private sinceReportMs = 0;
  private sinceFrameMs = 0;
  private inbound: Inbound = {};

  constructor(
    state: PairState,
    stage: StageState,
    private readonly send: (message: ToNode) => void,
  ) {
    this.id = state.id;
    this.peer = state.peer;
    this.offers = state.offers;
    this.path = { ufrag: state.ufrag, password: state.password, candidates: stage.candidates };
    this.direction = directionOf(stage.you, state.peer);
    this.connection = openConnection(stage.ice_servers);
    this.connection.ontrack = ({ streams }) => (this.stream ??= streams[0]);
    if (state.offers) this.attempt(this.offer());
  }

  get isConnected(): boolean {
    const isClosedByPeer = this.connection.getReceivers()[0]?.transport?.state === 'closed';
    return this.connection.connectionState === 'connected' && !isClosedByPeer;
  }

  /** The node answers this page's checks, whatever the peer does. */
  get reachesNode(): boolean {
    return ['connected', 'completed'].includes(this.connection.iceConnectionState);
  }

  get findsPortClosed(): boolean {
    return this.unansweredMs >= PORT_MS;
  }

  /** This page reaches the node, so the peer probably can't. */
  get findsPeerCutOff(): boolean {
    return this.aloneMs >= PORT_MS;
  }

  get hasFailed(): boolean {
    if (this.isBroken) return true;
    return this.downMs >= (this.hasConnected ? INTERRUPTION_MS : CONNECT_MS);
  }

  /** undefined: it is too early to tell. */
  get receivesVideo(): boolean | undefined {
    if (this.sinceFrameMs >= VIDEO_SILENCE_MS) return false;
    return framesOf(this.inbound) > 0 || undefined;
  }

  get holdsVideoBack(): boolean {
    return !!this.local.video && !this.budget.allowsVideo;
  }

  /** The amplitude of the peer's audio, from 0 to 1. */
  get amplitude(): number {
    const [source] = this.connection.getReceivers()[0]?.getSynchronizationSources() ?? [];
    if (!source) return 0;
    const ageMs = performance.timeOrigin + performance.now() - source.timestamp;
    if (ageMs >= LEVEL_AGE_MS) return 0;
    // The sender's own figure is newer, but a modified page can leave it out.
    return Math.max(source.audioLevel ?? 0, this.inbound.audio?.audioLevel ?? 0);
  }

  takeDescription(sdp: string): void {
    if (this.hasDescription) return;
    this.hasDescription = true;
    this.attempt(this.accept(sdp));
  }

  setOutput(local: LocalTracks, size: VideoSize): void {
    this.local = local;
    this.size = size;
    this.attempt(this.attachTracks());
  }

  tick(passedMs: number): void {
    const { isConnected } = this;
    this.hasConnected ||= isConnected;
    this.downMs = isConnected ? 0 : this.downMs + passedMs;
    const isChecking = !!this.connection.remoteDescription && !this.hasConnected;
    this.unansweredMs = isChecking && !this.reachesNode ? this.unansweredMs + passedMs : 0;
    this.aloneMs = isChecking && this.reachesNode ? this.aloneMs + passedMs : 0;
    if (isConnected) this.sinceFrameMs += passedMs;
    this.sinceReportMs += passedMs;
    if (!isConnected || this.isReviewing || this.sinceReportMs < REPORT_MS) return;
    this.sinceReportMs = 0;
    this.isReviewing = true;
    this.attempt(this.review().finally(() => (this.isReviewing = false)));
  }

  close(): void {
    this.connection.close();
  }

  private attempt(work: Promise<void>): void {
    work.catch(() => (this.isBroken = true));
  }

  private async offer(): Promise<void> {
    for (const kind of KINDS) this.connection.addTransceiver(kind);
    await this.describe();
  }

  private async accept(sdp: string): Promise<void> {
    const type = this.offers ? 'answer' : 'offer';
    await this.connection.setRemoteDescription({ type, sdp: fromPeer(sdp, this.path) });
    if (!this.offers) await this.describe();
    await this.limitVideo();
  }

  private async describe(): Promise<void> {
    const { connection } = this;
    for (const transceiver of connection.getTransceivers()) {
      transceiver.direction = this.direction;
      transceiver.sender.setStreams(this.outgoing);
    }
    await this.attachTracks();
    await connection.setLocalDescription();
    const { sdp } = connection.localDescription!;
    this.send({ type: 'description', pair: this.id, sdp: forPeer(sdp), ...credentialsOf(sdp) });
  }

  private async attachTracks(): Promise<void> {
    const changes = this.connection.getTransceivers().map(({ sender }, index) => {
      return sender.replaceTrack(this.local[KINDS[index]] ?? null);
    });
    await Promise.all(changes);
  }

  private async review(): Promise<void> {
    const report: PathReport = {};
    const inbound: Inbound = {};
    (await this.connection.getStats()).forEach((stats) => {
      if (stats.type === 'candidate-pair' && stats.nominated) {
        report.availableBps ??= stats.availableOutgoingBitrate;
      } else if (stats.type === 'remote-inbound-rtp' && stats.kind === 'video') {
        if (stats.roundTripTime) report.roundTripMs = 1000 * stats.roundTripTime;
        report.loss = stats.fractionLost;
      } else if (stats.type === 'inbound-rtp') {
        inbound[stats.kind] = stats;
      }
    });
    if (framesOf(inbound) > framesOf(this.inbound)) this.sinceFrameMs = 0;
    this.playout = playoutOf(this.inbound, inbound);
    this.inbound = inbound;
    this.budget.see(this.local.video ? report : {}, this.size);
    await this.limitVideo();
  }

  /** It runs with each report, because a track changes its size without an event. */
  private async limitVideo(): Promise<void> {
    if (this.direction === 'recvonly') return;
    const { sender } = this.connection.getTransceivers()[1];
    const encoding = {
      ...encodingFor(this.size, this.local.video?.getSettings() ?? {}),
      active: this.budget.allowsVideo,
    };
    if (JSON.stringify(encoding) === this.appliedEncoding) return;
    const parameters = sender.getParameters();
    if (parameters.encodings.length === 0) return; // the peer has refused video
    Object.assign(parameters.encodings[0], encoding);
    await sender.setParameters(parameters);
    this.appliedEncoding = JSON.stringify(encoding);
  }
}
