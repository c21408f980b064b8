// Joins a talk to the studio's devices, for the host and for a co-streamer.
import { effect } from '@preact/signals';
import type { Capture } from '../../studio/capture/capture';
import { Ensemble, type Member } from '../../studio/capture/ensemble';
import { mixedPeople } from './hearing';
import type { Person } from './messages';
import type { Talk } from './talk';

function memberOf(talk: Talk, person: Person): Member {
  const { id, name } = person;
  if (id === talk.self.value?.id) return { id, name, isLocal: true };
  const peer = talk.peers.value.get(id);
  return {
    id,
    name,
    isLocal: false,
    stream: peer?.stream.value,
    playout: peer?.playout.value,
    isAudible: !person.muted,
    showsVideo: !!peer?.hasVideo.value,
  };
}

/**
 * Sends the capture's microphone and its screen or camera to the others, and mixes the people on
 * air into the capture. Both last until the result is called. The microphone is sent without the
 * mix, which would return each speaker's own voice.
 */
export function joinCapture(talk: Talk, capture: Capture): () => void {
  const ensemble = new Ensemble(capture.scene, capture.mixer);
  const stopSending = effect(() => {
    const { microphone, screen, camera } = capture.streams.value;
    const video = (screen ?? camera)?.getVideoTracks() ?? [];
    talk.setLocal(new MediaStream([...(microphone?.getAudioTracks() ?? []), ...video]));
  });
  const stopMixing = effect(() => {
    const state = talk.state.value;
    const members = state ? mixedPeople(state).map((person) => memberOf(talk, person)) : [];
    ensemble.set(members, state?.layout === 'focus' ? state.featured : undefined);
  });
  talk.setMixes(true);
  return () => {
    stopSending();
    stopMixing();
    ensemble.close();
    talk.setMixes(false);
    talk.setLocal(undefined);
  };
}
