// A speaker's visit to a stage. The browser keeps the speaker's key, and with it their place.
//
//   outside -> in the talk (waiting, backstage, on air) -> ended -> outside
import { computed, effect, signal, untracked } from '@preact/signals';
import { recall, remember } from '../../app/store';
import { ask, type SpeakerKey } from '../../net/api';
import { Capture } from '../../studio/capture/capture';
import { capture, choose, enter } from '../../studio/studio';
import { sendDevices } from '../devices';
import { stagePath, succeeds } from '../requests';
import type { FinalError } from '../talk/messages';
import { joinCapture } from '../talk/mix';
import { Talk } from '../talk/talk';

export type Ending = FinalError['error'] | 'left';
export type Source = 'camera' | 'microphone';

interface Place extends SpeakerKey {
  source?: Source;
  isMuted?: boolean;
}

function isReload(): boolean {
  const [entry] = performance.getEntriesByType('navigation') as PerformanceNavigationTiming[];
  return entry?.type === 'reload';
}

export class Visit {
  readonly talk = signal<Talk | undefined>(undefined);
  readonly ending = signal<Ending | undefined>(undefined);
  /** The speaker's own channel, while this page broadcasts the stage there. */
  readonly ownChannel = signal<string | undefined>(undefined);
  /** The host can withdraw the consent at any time. */
  readonly mixes = computed(
    () => this.ownChannel.value !== undefined && !!this.talk.value?.self.value?.may_broadcast,
  );
  private place?: Place;
  private stops: (() => void)[] = [];
  private leaveStudio?: () => void;

  constructor(readonly channel: string) {}

  /** Only a reload turns devices on without a click: the speaker may still be on air. */
  start(): void {
    this.leaveStudio = enter(this.channel);
    this.place = this.recallPlace();
    if (this.place) this.connect(this.place, { isKept: true, opensDevices: isReload() });
  }

  /** The speaker keeps the place. */
  stop(): void {
    this.disconnect();
    this.leaveStudio?.();
  }

  openDevices(source: Source): Promise<void> {
    return choose(Capture, this.channel, source);
  }

  join(speaker: SpeakerKey): void {
    this.place = { ...speaker };
    this.connect(this.place, { isKept: false, opensDevices: false });
  }

  /** After an ending, it returns to the kept place, or else to the invitation. */
  restart(): void {
    this.ending.value = undefined;
    if (this.place) this.connect(this.place, { isKept: true, opensDevices: false });
  }

  /** The talk ends first, so the speaker is off the air even if no node answers. */
  async leave(): Promise<void> {
    const { key } = this.place!;
    this.end('left');
    await succeeds(ask('POST', `${stagePath(this.channel)}/leave`, { key }));
  }

  private recallPlace(): Place | undefined {
    try {
      const place = JSON.parse(recall(`stage.${this.channel}`) ?? 'null') as Place | null;
      return typeof place?.key === 'string' ? place : undefined;
    } catch {
      return undefined;
    }
  }

  private forgetPlace(): void {
    this.place = undefined;
    remember(`stage.${this.channel}`, null);
  }

  private connect(place: Place, how: { isKept: boolean; opensDevices: boolean }): void {
    const talk = new Talk(this.channel, { as: 'speaker', key: place.key });
    const { source, isMuted = false } = place;
    let hasEntered = false;
    const onState = () => {
      if (hasEntered) return;
      hasEntered = true;
      if (!how.opensDevices || !source) return;
      void this.openDevices(source);
      capture.peek()?.mute(isMuted);
    };
    const onError = ({ error }: FinalError) => {
      if (talk !== this.talk.peek()) return;
      // The key of an earlier show is no news, and must not hide today's invitation.
      const isStale = how.isKept && !hasEntered && !how.opensDevices;
      this.end(error);
      if (isStale) this.ending.value = undefined;
    };
    this.talk.value = talk;
    this.stops = [
      talk.state.subscribe((state) => state && onState()),
      talk.error.subscribe((error) => error && queueMicrotask(() => onError(error))),
      this.followDevices(talk),
      this.keepPlace(place),
    ];
  }

  private followDevices(talk: Talk): () => void {
    return effect(() => {
      const open = capture.value;
      const attach = this.mixes.value ? joinCapture : sendDevices;
      return open && untracked(() => attach(talk, open));
    });
  }

  private keepPlace(place: Place): () => void {
    return effect(() => {
      const open = capture.value;
      if (open?.streams.value.microphone) {
        place.source = open.streams.value.camera ? 'camera' : 'microphone';
        place.isMuted = open.isMuted.value;
      }
      remember(`stage.${this.channel}`, JSON.stringify(place));
    });
  }

  private disconnect(): void {
    for (const stop of this.stops.splice(0)) stop();
    this.talk.peek()?.leave();
    this.talk.value = undefined;
  }

  private end(ending: Ending): void {
    this.ending.value = ending;
    this.disconnect();
    if (ending !== 'replaced') this.forgetPlace();
    // A broadcast that is still saving its end closes the devices itself.
    this.leaveStudio?.();
    this.leaveStudio = enter(this.channel);
  }
}
