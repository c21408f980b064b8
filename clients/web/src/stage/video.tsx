// A person's video. It is silent, because the talk plays the audio.
import { useLayoutEffect, useRef } from 'preact/hooks';
import type { Person } from './talk/messages';
import type { Peer } from './talk/peer';

/** The last frame of a person who is away stays. */
export function showsVideo(person: Person, peer: Peer): boolean {
  const isCameraOff = person.connected && !person.camera && peer.link.value === 'connected';
  return peer.hasVideo.value && !isCameraOff;
}

export function Video({ stream }: { stream: MediaStream | undefined }) {
  const element = useRef<HTMLVideoElement>(null);
  useLayoutEffect(() => {
    element.current!.srcObject = stream ?? null;
  }, [stream]);
  return <video ref={element} autoplay muted playsInline disablePictureInPicture aria-hidden />;
}
