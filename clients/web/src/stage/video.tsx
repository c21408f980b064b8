// A person's video. It is silent, because the talk plays the audio.
import { useLayoutEffect, useRef } from 'preact/hooks';

export function Video({ stream }: { stream: MediaStream | undefined }) {
  const element = useRef<HTMLVideoElement>(null);
  useLayoutEffect(() => {
    element.current!.srcObject = stream ?? null;
  }, [stream]);
  return <video ref={element} autoplay muted playsInline disablePictureInPicture aria-hidden />;
}
