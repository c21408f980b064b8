// Keeps a page's pairs and peers equal to what the node's newest state names.
import { signal } from '@preact/signals';
import { hears, wantsFullSize } from './hearing';
import type { Candidate, StageState, ToNode } from './messages';
import { Pair, type LocalTracks } from './pair';
import { Peer } from './peer';

const RESTART_MS = 3000;

export class Mesh {
  readonly peers = signal<ReadonlyMap<number, Peer>>(new Map());
  readonly closedPort = signal<Candidate | undefined>(undefined);
  readonly isAudioBlocked = signal(false);
  readonly holdsVideoBack = signal(false);
  private readonly pairs = new Map<string, Pair>();
  private stage?: StageState;
  private local: LocalTracks = {};
  private sinceRestartMs = 0;

  constructor(private readonly send: (message: ToNode) => void) {}

  setState(stage: StageState): void {
    this.stage = stage;
    this.reconcilePeers(stage);
    for (const [id, pair] of this.pairs) {
      if (stage.pairs.some((wanted) => wanted.id === id)) continue;
      this.pairs.delete(id);
      pair.close();
    }
    for (const wanted of stage.pairs) {
      if (!this.pairs.has(wanted.id)) this.pairs.set(wanted.id, new Pair(wanted, stage, this.send));
    }
    this.setLocal(this.local);
  }

  setLocal(local: LocalTracks): void {
    const { stage } = this;
    this.local = local;
    if (!stage) return;
    for (const pair of this.pairs.values()) {
      pair.setOutput(local, wantsFullSize(stage, pair.peer) ? 'full' : 'small');
    }
  }

  /** Until the next state. */
  silence(): void {
    for (const peer of this.peers.peek().values()) peer.setAudible(false);
  }

  takeDescription(id: string, sdp: string): void {
    this.pairs.get(id)?.takeDescription(sdp);
  }

  tick(passedMs: number): void {
    const pairs = [...this.pairs.values()];
    const peers = this.peers.peek();
    for (const pair of pairs) pair.tick(passedMs);
    for (const [id, peer] of peers) {
      const own = pairs.find((pair) => pair.peer === id);
      peer.follow(own, passedMs);
    }
    this.isAudioBlocked.value = [...peers.values()].some((peer) => peer.isBlocked);
    this.holdsVideoBack.value = pairs.some((pair) => pair.holdsVideoBack);
    this.checkPort(pairs);
    this.restartFailed(passedMs);
  }

  close(): void {
    for (const peer of this.peers.peek().values()) peer.close();
    this.peers.value = new Map();
    for (const pair of this.pairs.values()) pair.close();
    this.pairs.clear();
  }

  private reconcilePeers(stage: StageState): void {
    const before = this.peers.peek();
    const peers = new Map<number, Peer>();
    for (const { id, state, camera } of stage.people) {
      if (id === stage.you || state === 'waiting') continue;
      const peer = before.get(id) ?? new Peer();
      peer.setAudible(hears(stage, id));
      peer.hasCamera = camera;
      peers.set(id, peer);
    }
    for (const [id, peer] of before) {
      if (!peers.has(id)) peer.close();
    }
    this.peers.value = peers;
  }

  /** The finding outlasts the pair that made it, because its replacement needs as long again. */
  private checkPort(pairs: Pair[]): void {
    if (pairs.length === 0 || pairs.some((pair) => pair.reachesNode)) {
      this.closedPort.value = undefined;
    } else if (pairs.some((pair) => pair.findsPortClosed)) {
      this.closedPort.value = this.stage?.candidates[0];
    }
  }

  /** The request is repeated, because the room drops those that come too often. */
  private restartFailed(passedMs: number): void {
    this.sinceRestartMs += passedMs;
    if (this.sinceRestartMs < RESTART_MS) return;
    for (const [id, pair] of this.pairs) {
      if (!pair.hasFailed) continue;
      this.send({ type: 'restart', pair: id });
      this.sinceRestartMs = 0;
    }
  }
}
