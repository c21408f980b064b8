// The host's talk. It lives outside the screens, so it continues on any of them.
//
// While the browser studio is open, the talk uses its devices, and the studio mixes the speakers.
// Otherwise the talk opens only a microphone, because OBS may hold the camera.
import { effect, signal, untracked } from '@preact/signals';
import { keepOpen } from '../../app/keep_open';
import { toast } from '../../app/toast';
import { current } from '../../player/current';
import { Capture } from '../../studio/capture/capture';
import { problemOf, type Problem } from '../../studio/problem';
import { studioChannel, talkChannel } from '../../studio/state';
import { capture } from '../../studio/studio';
import { t } from '../../text';
import { sendDevices } from '../devices';
import { joinCapture } from '../talk/mix';
import { Talk } from '../talk/talk';

const TALK_LOCK = 'weir-talk';

export const talk = signal<Talk | undefined>(undefined);
/** The talk's own microphone, while the studio is closed. */
export const microphone = signal<Capture | undefined>(undefined);
export const microphoneProblem = signal<Problem | undefined>(undefined);

export async function adjustMicrophone(change: (open: Capture) => Promise<void>): Promise<void> {
  const open = microphone.peek();
  if (!open) return;
  microphoneProblem.value = undefined;
  await change(open).catch((error) => {
    if (open === microphone.peek()) microphoneProblem.value = problemOf(error, 'device_busy');
  });
}

interface Devices {
  open: Capture;
  release: () => void;
}

function openMicrophone(running: Talk): Devices {
  const open = new Capture(running.channel, (problem) => (microphoneProblem.value = problem));
  const stopSending = sendDevices(running, open);
  microphone.value = open;
  void adjustMicrophone(() => open.show('microphone'));
  const release = () => {
    stopSending();
    open.close();
    microphone.value = microphoneProblem.value = undefined;
  };
  return { open, release };
}

/** A host who has muted one microphone stays muted on the next. */
function followDevices(running: Talk): () => void {
  let wasMuted = false;
  return effect(() => {
    const studio = studioChannel.value === running.channel ? capture.value : undefined;
    return untracked(() => {
      const { open, release } = studio
        ? { open: studio, release: joinCapture(running, studio) }
        : openMicrophone(running);
      if (wasMuted) open.mute(true);
      return () => {
        wasMuted = open.isMuted.peek();
        release();
      };
    });
  });
}

function announceWaiting(running: Talk): () => void {
  let known = new Set<number>();
  return effect(() => {
    const people = running.state.value?.people ?? [];
    const newest = people.find(({ id, state }) => state === 'waiting' && !known.has(id));
    if (newest) toast(t.stageIsWaiting(newest.name));
    known = new Set(people.map(({ id }) => id));
  });
}

/** The microphone would pick up the broadcast, and return each voice seconds later. */
function silencePlayer(): () => void {
  return effect(() => {
    const video = current.value?.video;
    if (!video) return undefined;
    const silence = () => {
      if (video.muted) return;
      video.muted = true;
      toast(t.stagePlayerSilent);
    };
    silence();
    video.addEventListener('volumechange', silence);
    return () => video.removeEventListener('volumechange', silence);
  });
}

let stops: (() => void)[] = [];

export function leaveTalk(): void {
  for (const stop of stops.splice(0)) stop();
  talk.peek()?.leave();
  talk.value = talkChannel.value = undefined;
}

function leaveAtError(running: Talk): () => void {
  return effect(() => {
    const error = running.error.value?.error;
    if (!error) return;
    toast(t.stageEnds[error] ?? t.stageEnds.forbidden!);
    queueMicrotask(() => running === talk.peek() && leaveTalk());
  });
}

/** Keeps the tab open, and lets this browser's other tabs see that it is in a talk. */
function holdPage(): () => void {
  const over = new AbortController();
  const ended = new Promise((resolve) => over.signal.addEventListener('abort', resolve));
  keepOpen(over.signal);
  void navigator.locks.request(TALK_LOCK, { mode: 'shared' }, () => ended);
  return () => over.abort();
}

/** A page that broadcasts loses its speakers with the talk, so a takeover needs a question. */
export async function joinTalk(channel: string): Promise<void> {
  if (!window.isSecureContext) return;
  const { held = [] } = await navigator.locks.query();
  if (held.some(({ name }) => name === TALK_LOCK) && !confirm(t.stageTakeOverSure)) return;
  leaveTalk();
  const running = new Talk(channel, { as: 'host' });
  talk.value = running;
  talkChannel.value = channel;
  stops = [
    holdPage(),
    followDevices(running),
    announceWaiting(running),
    silencePlayer(),
    leaveAtError(running),
  ];
}
