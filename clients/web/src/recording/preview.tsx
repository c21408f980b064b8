// Plays the range of a clip before it is saved.
import { useEffect, useRef, useState } from 'preact/hooks';
import { Picture } from '../parts/cards';
import { Icon } from '../parts/icon';
import { HlsEngine } from '../player/hls_engine';
import type { Timeline } from '../player/timeline';
import { t } from '../text';

interface Props {
  timeline: Timeline;
  /** In seconds. */
  from: number;
  to: number;
}

function Video({ timeline, from, to, stop }: Props & { stop(): void }) {
  const video = useRef<HTMLVideoElement>(null);
  useEffect(() => {
    const url = new URL(timeline.playlist, location.origin).href;
    const start = timeline.timeOf(timeline.playable(from));
    const beginning = { rendition: '', track: 0, start };
    const events = { qualities: () => undefined, lost: stop };
    const engine = new HlsEngine(video.current!, url, false, beginning, events);
    const restoreSound = timeline.hush();
    return () => {
      engine.close();
      restoreSound();
    };
  }, []);
  const follow = ({ currentTarget: v }: { currentTarget: HTMLVideoElement }) => {
    const next = timeline.playable(timeline.positionOf(v.currentTime));
    if (next >= to) stop();
    else if (timeline.keepsHoles && next !== v.currentTime) v.currentTime = next;
  };
  return <video ref={video} playsInline onTimeUpdate={follow} onEnded={stop} />;
}

/** Another range ends the playing. */
export function ClipPreview(props: Props) {
  const { timeline, from, to } = props;
  const [isPlaying, setPlaying] = useState(false);
  useEffect(() => setPlaying(false), [from, to]);
  return (
    <div class="clip-preview">
      <Picture key={timeline.picture(from)} url={timeline.picture(from)} />
      {isPlaying && <Video {...props} stop={() => setPlaying(false)} />}
      <button type="button" class="btn" onClick={() => setPlaying(!isPlaying)}>
        <Icon name={isPlaying ? 'pause' : 'play'} />
        {isPlaying ? t.stopPreview : t.playPreview}
      </button>
    </div>
  );
}
