// A speaker's visit to a stage.
//
//   outside -> in the talk (waiting, backstage, on air) -> ended -> outside
//
// Only a reload enters the talk and opens devices without a click. The speaker may still be on air,
// and a second tab would replace the first.
import { computed, effect, signal, untracked } from '@preact/signals';
import { keepOpen } from '../../app/keep_open';
import { toast } from '../../app/toast';
import { ask } from '../../net/api';
import { Capture } from '../../studio/capture/capture';
import { capture, choose, closeDevices, enter } from '../../studio/studio';
import { phase } from '../../studio/state';
import { t } from '../../text';
import { sendDevices } from '../devices';
import { stagePath, succeeds } from '../requests';
import type { FinalError, Person } from '../talk/messages';
import { joinCapture } from '../talk/mix';
import { Talk } from '../talk/talk';
import { devicesBeforeReload, keepDevices, keepKey, keptKey } from './place';
import type { Devices, Source } from './place';

/** `turned_away`: the speaker was removed before an admission. */
export type Ending = FinalError['error'] | 'left' | 'turned_away';

export class Visit {
  readonly talk = signal<Talk | undefined>(undefined);
  readonly ending = signal<Ending | undefined>(undefined);
  /** With it, the speaker has a place, or has had one. */
  readonly key = signal<string | undefined>(undefined);
  /** The speaker's own channel, while this page broadcasts the stage there. */
  readonly ownChannel = signal<string | undefined>(undefined);
  /** It needs the record that tells the others of it, which the host can end at any time. */
  readonly mixes = computed(() => {
    const announced = this.talk.value?.self.value?.broadcasts_to;
    return Boolean(announced) && announced === this.ownChannel.value;
  });
  private stops: (() => void)[] = [];
  private leaveStudio?: () => void;

  constructor(readonly channel: string) {
    this.key.value = keptKey(channel);
  }

  start(): void {
    const key = this.key.peek();
    const devices = devicesBeforeReload(this.channel);
    this.leaveStudio = enter(this.channel);
    if (key && devices) this.connect(key, devices);
  }

  /** The speaker keeps the place. */
  stop(): void {
    this.disconnect();
    this.leaveStudio?.();
  }

  openDevices(source: Source): Promise<void> {
    return choose(Capture, this.channel, source);
  }

  /** A broadcast that is still saving its end closes them itself. */
  closeDevices(): void {
    if (phase.peek() === 'off') closeDevices();
  }

  join(key: string): void {
    this.setKey(key);
    this.ending.value = undefined;
    this.connect(key);
  }

  /** The talk ends first, so the speaker is off the air even if no node answers. */
  async leave(): Promise<void> {
    const key = this.key.peek()!;
    this.end('left');
    if (await succeeds(ask('POST', `${stagePath(this.channel)}/leave`, { key }))) {
      this.setKey(undefined);
    }
  }

  private setKey(key: string | undefined): void {
    this.key.value = key;
    keepKey(this.channel, key);
  }

  private connect(key: string, beforeReload?: Devices): void {
    const talk = new Talk(this.channel, { as: 'speaker', key });
    const over = new AbortController();
    let lastState: Person['state'] | undefined;
    const onSelf = (self: Person | undefined) => {
      if (!self) return;
      const isFirst = lastState === undefined;
      lastState = self.state;
      if (isFirst) this.onEntered(self, beforeReload);
    };
    const onError = ({ error }: FinalError) => {
      if (talk !== this.talk.peek()) return;
      if (error !== 'replaced') this.setKey(undefined);
      if (lastState || beforeReload) {
        this.end(error === 'removed' && lastState === 'waiting' ? 'turned_away' : error);
        return;
      }
      // The key may be from an earlier show, so its end must not hide today's invitation.
      if (error !== 'replaced') toast(t.stagePlaceEnded);
      this.disconnect();
    };
    keepOpen(over.signal);
    this.talk.value = talk;
    this.stops = [
      () => over.abort(),
      talk.self.subscribe(onSelf),
      talk.error.subscribe((error) => error && queueMicrotask(() => onError(error))),
      this.followDevices(talk),
      this.noteDevices(),
    ];
  }

  private onEntered({ id, broadcasts_to: announced }: Person, beforeReload?: Devices): void {
    // That broadcast has ended with the earlier page.
    if (announced) void ask('DELETE', `${stagePath(this.channel)}/speakers/${id}/broadcast`);
    if (!beforeReload?.source) return;
    void this.openDevices(beforeReload.source);
    capture.peek()?.mute(beforeReload.isMuted);
  }

  private followDevices(talk: Talk): () => void {
    return effect(() => {
      const open = capture.value;
      const attach = this.mixes.value ? joinCapture : sendDevices;
      return open && untracked(() => attach(talk, open));
    });
  }

  private noteDevices(): () => void {
    return effect(() => {
      const open = capture.value;
      const source = open?.source.value as Source | undefined;
      keepDevices(this.channel, { source, isMuted: Boolean(open?.isMuted.value) });
    });
  }

  private disconnect(): void {
    for (const stop of this.stops.splice(0)) stop();
    keepDevices(this.channel, undefined);
    this.talk.peek()?.leave();
    this.talk.value = undefined;
  }

  private end(ending: Ending): void {
    this.ending.value = ending;
    this.disconnect();
    this.closeDevices();
  }
}
