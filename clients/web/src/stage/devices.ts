// Sends open devices to the others in a talk, on a page that mixes nothing.
import { effect } from '@preact/signals';
import type { Capture } from '../studio/capture/capture';
import type { Talk } from './talk/talk';

/** It follows changes of the devices until the result is called. */
export function sendDevices(talk: Talk, open: Capture): () => void {
  return effect(() => {
    const { microphone, camera } = open.streams.value;
    const tracks = [microphone, camera].flatMap((stream) => stream?.getTracks() ?? []);
    talk.setLocal(new MediaStream(tracks));
  });
}
