// The newest picture of a camera, a screen or a speaker. It outlasts the end of the track.
import { DeviceClock } from './device_clock';

declare const MediaStreamTrackProcessor:
  | (new (options: { track: MediaStreamTrack }) => { readable: ReadableStream<VideoFrame> })
  | undefined;

export interface Size {
  width: number;
  height: number;
}

export interface Picture extends Size {
  image: CanvasImageSource;
}

export interface Pictures {
  /** Each new picture is reported. */
  reports: boolean;
  newest(): Picture | undefined;
  close(): void;
}

function fromFrames(frames: ReadableStream<VideoFrame>, report: (atMs: number) => void): Pictures {
  const reader = frames.getReader();
  const clock = new DeviceClock();
  let image: VideoFrame | undefined;
  let isClosed = false;
  const follow = async () => {
    for (;;) {
      const next = await reader.read().catch(() => undefined);
      if (!next?.value) return;
      if (isClosed) return next.value.close();
      image?.close();
      image = next.value;
      report(clock.map(image.timestamp / 1000, performance.now()));
    }
  };
  void follow();
  return {
    reports: true,
    newest: () => image && { image, width: image.displayWidth, height: image.displayHeight },
    close() {
      isClosed = true;
      image?.close();
      image = undefined;
      reader.cancel().catch(() => undefined);
    },
  };
}

function fromElement(track: MediaStreamTrack): Pictures {
  const image = document.createElement('video');
  Object.assign(image, { muted: true, playsInline: true, srcObject: new MediaStream([track]) });
  return {
    reports: false,
    newest() {
      if (image.paused) image.play().catch(() => undefined);
      if (image.readyState < image.HAVE_CURRENT_DATA || !image.videoWidth) return undefined;
      return { image, width: image.videoWidth, height: image.videoHeight };
    },
    close: () => (image.srcObject = null),
  };
}

export function picturesOf(track: MediaStreamTrack, report: (atMs: number) => void): Pictures {
  if (typeof MediaStreamTrackProcessor === 'undefined') return fromElement(track);
  return fromFrames(new MediaStreamTrackProcessor({ track }).readable, report);
}
