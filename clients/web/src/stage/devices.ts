// Sends open devices to the others in a talk. They never get the mix, which would return each
// speaker's own voice.
import { effect } from '@preact/signals';
import type { Capture } from '../studio/capture/capture';
import type { Talk } from './talk/talk';

/** It follows changes of the devices until the result is called. */
export function sendDevices(talk: Talk, open: Capture): () => void {
  return effect(() => {
    const { microphone, screen, camera } = open.streams.value;
    const video = (screen ?? camera)?.getVideoTracks() ?? [];
    talk.setLocal(new MediaStream([...(microphone?.getAudioTracks() ?? []), ...video]));
  });
}
