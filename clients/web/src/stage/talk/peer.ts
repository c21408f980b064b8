// What a page receives from one other person. It outlasts that person's pairs.
import { batch, signal } from '@preact/signals';
import { levelOf } from '../../studio/capture/level';
import type { Playout } from '../../studio/capture/lip_sync';
import type { Pair } from './pair';

/** `away`: it has been connected before. */
export type LinkState = 'connecting' | 'connected' | 'away';

/** A failover is over by then, so the person has probably closed the page. */
const FROZEN_MS = 15_000;

export class Peer {
  /** Show it in a muted element. It stays while the link is away, so its last frame does too. */
  readonly stream = signal<MediaStream | undefined>(undefined);
  readonly link = signal<LinkState>('connecting');
  /** From 0 to 100. It is 0 for a person whom this page must not hear. */
  readonly level = signal(0);
  /** False without a camera, and while a thin line carries only audio. Kept for a failover. */
  readonly hasVideo = signal(false);
  /** This page has reached the node for 4 s, but the person has not. Set until they connect. */
  readonly isCutOff = signal(false);
  readonly playout = signal<Playout | undefined>(undefined);
  /** The browser plays audio only after a click. */
  isBlocked = false;
  /** As the room says. A camera that is switched off still sends black frames. */
  hasCamera = false;
  private awayMs = 0;
  /**
   * Chromium cancels echo only for remote audio that an element plays, and passes it to an
   * AudioContext only meanwhile. So the element also plays while it is muted.
   */
  private readonly player = Object.assign(new Audio(), { muted: true });

  setAudible(isAudible: boolean): void {
    this.player.muted = !isAudible;
  }

  /** Takes over the state of the person's present pair. */
  follow(pair: Pair | undefined, passedMs: number): void {
    this.awayMs = pair?.isConnected ? 0 : this.awayMs + passedMs;
    batch(() => {
      if (!pair?.isConnected) {
        if (this.link.peek() === 'connected') this.link.value = 'away';
        if (pair?.findsPeerCutOff) this.isCutOff.value = true;
        if (this.awayMs >= FROZEN_MS) this.hasVideo.value = false;
        this.level.value = 0;
        return;
      }
      this.link.value = 'connected';
      this.isCutOff.value = false;
      this.level.value = this.player.muted ? 0 : levelOf(pair.amplitude);
      this.hasVideo.value = this.hasCamera && (pair.receivesVideo ?? this.hasVideo.peek());
      this.playout.value = pair.playout;
      if (!pair.stream || pair.stream === this.stream.peek()) return;
      this.stream.value = pair.stream;
      this.player.srcObject = new MediaStream(pair.stream.getAudioTracks());
      this.play();
    });
  }

  play(): void {
    if (!this.player.srcObject) return;
    this.isBlocked = false;
    this.player.play().catch((error: Error) => (this.isBlocked = error.name === 'NotAllowedError'));
  }

  close(): void {
    this.player.srcObject = null;
  }
}
