// Joins a talk to the studio's devices, for the host and for a co-streamer.
import { effect } from '@preact/signals';
import type { Capture } from '../../studio/capture/capture';
import { Ensemble, type Member } from '../../studio/capture/ensemble';
import { sendDevices } from '../devices';
import { hearsUnmixed, mixedPeople } from './hearing';
import type { Person } from './messages';
import type { Talk } from './talk';

function memberOf(talk: Talk, person: Person): Member {
  const { id, name } = person;
  if (id === talk.self.value?.id) return { id, name, isLocal: true };
  const peer = talk.peers.value.get(id);
  // Without its socket, the page would not learn that the person is muted or backstage.
  const isCurrent = talk.connection.value === 'connected';
  return {
    id,
    name,
    isLocal: false,
    stream: isCurrent ? peer?.stream.value : undefined,
    playout: peer?.playout.value,
    isAudible: !person.muted,
    showsVideo: !!peer?.hasVideo.value,
  };
}

/** Sends the devices, and mixes the people on air into the capture, until the result is called. */
export function joinCapture(talk: Talk, capture: Capture): () => void {
  const ensemble = new Ensemble(capture.scene, capture.mixer);
  const stopSending = sendDevices(talk, capture);
  const stopMixing = effect(() => {
    const state = talk.state.value;
    const members = state ? mixedPeople(state).map((person) => memberOf(talk, person)) : [];
    capture.setPrivateAudio(!!state && hearsUnmixed(state));
    ensemble.set(members, state?.layout === 'focus' ? state.featured : undefined);
  });
  talk.setMixes(true);
  return () => {
    stopSending();
    stopMixing();
    ensemble.close();
    capture.setPrivateAudio(false);
    talk.setMixes(false);
    talk.setLocal(undefined);
  };
}
