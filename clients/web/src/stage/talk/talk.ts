// A page's part in a stage's conversation. It joins when it is created, and plays the audio itself.
import { batch, computed, signal, type ReadonlySignal } from '@preact/signals';
import Ticker from '../../studio/capture/ticker?worker&inline';
import { personOf } from './hearing';
import { Mesh } from './mesh';
import type { Candidate, FinalError, Role, StageState } from './messages';
import type { LocalTracks } from './pair';
import type { Peer } from './peer';
import { StageSocket, type Connection } from './socket';

const TICK_MS = 100;
/** Ticks that have waited for a busy page count once, so its stall is not taken for the node's. */
const TICK_MAX_MS = 250;

export class Talk {
  /** The node's newest state. It stays during a reconnect, and is undefined after the end. */
  readonly state = signal<StageState | undefined>(undefined);
  /** This page's entry in the state. A source has none. */
  readonly self = computed(() => {
    const state = this.state.value;
    return state && personOf(state, state.you);
  });
  readonly connection: ReadonlySignal<Connection>;
  /** Why the node has ended the talk. */
  readonly error = signal<FinalError | undefined>(undefined);
  /** All other admitted people, by their ids. */
  readonly peers: ReadonlySignal<ReadonlyMap<number, Peer>>;
  /** The node's address, if it has not answered this browser for 4 s. */
  readonly closedPort: ReadonlySignal<Candidate | undefined>;
  /** The browser plays no audio until a click calls `resumeAudio`. */
  readonly isAudioBlocked: ReadonlySignal<boolean>;
  /** A line is too thin, so at least one person gets only this page's audio. */
  readonly holdsVideoBack: ReadonlySignal<boolean>;
  private readonly mesh = new Mesh((message) => this.socket.send(message));
  private readonly socket: StageSocket;
  private readonly ticker = new Ticker();
  private tickedMs = performance.now();
  private local: LocalTracks = {};
  private mixes = false;
  private sentStatus = '';

  constructor(
    readonly channel: string,
    private readonly role: Role,
  ) {
    this.socket = new StageSocket(channel, role, {
      onState: (state) => this.takeState(state),
      onDescription: (pair, sdp) => this.mesh.takeDescription(pair, sdp),
      onFinalError: (error) => this.end(error),
    });
    this.connection = this.socket.connection;
    this.peers = this.mesh.peers;
    this.closedPort = this.mesh.closedPort;
    this.isAudioBlocked = this.mesh.isAudioBlocked;
    this.holdsVideoBack = this.mesh.holdsVideoBack;
    this.ticker.onmessage = () => this.tick();
    this.ticker.postMessage(TICK_MS);
  }

  /**
   * Sends the stream's first audio and video track; call it again when they change. The caller
   * keeps them. The others see a disabled track as a device that is switched off.
   */
  setLocal(stream: MediaStream | undefined): void {
    this.local = { audio: stream?.getAudioTracks()[0], video: stream?.getVideoTracks()[0] };
    this.mesh.setLocal(this.local);
  }

  /** Asks the others for video at full size. */
  setMixes(mixes: boolean): void {
    this.mixes = mixes;
  }

  resumeAudio(): void {
    for (const peer of this.peers.peek().values()) peer.play();
  }

  /** Closes the connections. A speaker keeps the seat, which only the HTTP API gives up. */
  leave(): void {
    this.end(undefined);
  }

  private end(error: FinalError | undefined): void {
    this.ticker.terminate();
    batch(() => {
      this.error.value ??= error;
      this.state.value = undefined;
      this.socket.close();
      this.mesh.close();
    });
  }

  private takeState(state: StageState): void {
    batch(() => {
      this.state.value = state;
      this.mesh.setState(state);
    });
  }

  private tick(): void {
    const nowMs = performance.now();
    const passedMs = Math.min(nowMs - this.tickedMs, TICK_MAX_MS);
    this.tickedMs = nowMs;
    this.socket.tick(passedMs);
    // A source feeds a broadcast, and without its socket it would miss that its speaker is muted.
    if (this.role.as === 'source' && this.connection.peek() !== 'connected') this.mesh.silence();
    this.mesh.tick(passedMs);
    this.reportStatus();
  }

  /** A track has no event for being disabled, so each tick compares. */
  private reportStatus(): void {
    if (this.role.as === 'source' || this.connection.peek() !== 'connected') {
      this.sentStatus = ''; // the next socket needs it again
      return;
    }
    const isOn = (track?: MediaStreamTrack) => track?.readyState === 'live' && track.enabled;
    const { audio, video } = this.local;
    const status = { camera: isOn(video), microphone: isOn(audio), mixes: this.mixes };
    if (JSON.stringify(status) === this.sentStatus) return;
    this.sentStatus = JSON.stringify(status);
    this.socket.send({ type: 'status', ...status });
  }
}
