// Going live from the browser: the choice of a source, and then the studio.
import { useLayoutEffect, useRef } from 'preact/hooks';
import { useLoaded } from '../app/hooks';
import { Icon } from '../parts/icon';
import type { IconName } from '../parts/icons';
import { t } from '../text';
import type { Source } from './capture/capture';
import { canShareScreen } from './capture/devices';
import { Controls, Preview } from './controls';
import type { Problem } from './problem';
import { phase, studioChannel } from './state';
import { capture, checkBrowser, choose, enter, isAsking, problem, sender, textOf } from './studio';
import '../style/studio.css';

const ICONS: Record<Source, IconName> = {
  camera: 'cam',
  screen: 'screen',
  both: 'pip',
  microphone: 'mic',
};
/** Their texts are general, so the original message follows. */
const WITH_DETAIL = ['unavailable', 'refused', 'malformed', 'encoder', 'device_busy'];

function Reason({ of, role }: { of: Problem; role?: 'alert' }) {
  return (
    <p class="note warn" role={role}>
      <Icon name="warn" />
      <span>
        {textOf(of)} {WITH_DETAIL.includes(of.code) && <bdi lang="en">{of.message}</bdi>}
      </span>
    </p>
  );
}

function Sources({ channel, isReady }: { channel: string; isReady: boolean }) {
  const offered: Source[] = canShareScreen()
    ? ['camera', 'screen', 'both', 'microphone']
    : ['camera', 'microphone'];
  return (
    <div class="sources">
      {offered.map((source) => (
        <button
          key={source}
          type="button"
          class="chip"
          disabled={!isReady}
          aria-disabled={isAsking.value}
          aria-pressed={source === capture.value?.source.value}
          onClick={() => void choose(channel, source)}
        >
          <Icon name={ICONS[source]} />
          {source === 'microphone' ? t.studioSoundOnly : t.studioSources[source]}
        </button>
      ))}
    </div>
  );
}

function Hint() {
  if (sender.value?.line.value.isSlow) {
    return (
      <p class="note warn" role="status">
        <Icon name="warn" />
        <span>{t.studioSlow}</span>
      </p>
    );
  }
  if (phase.value !== 'off') return <p class="muted small">{t.studioKeepOpen}</p>;
  return <p class="muted small">{isAsking.value ? t.studioAllow : t.studioText}</p>;
}

/** `isTaken`: a primary encoder is live. The page can replace any other source. */
export function Panel({ channel, isTaken }: { channel: string; isTaken: boolean }) {
  const unfit = useLoaded(checkBrowser, '').value;
  const section = useRef<HTMLElement>(null);
  const open = capture.value;
  useLayoutEffect(() => enter(channel), [channel]);
  useLayoutEffect(() => {
    // The buttons below the preview, or a problem above it, could be out of sight.
    if (open) section.current?.scrollIntoView({ block: 'start' });
  }, [open, problem.value]);
  if (open ? studioChannel.value !== channel : isTaken && !problem.value) return null;
  return (
    <section ref={section} class="studio stack" aria-label={t.studioTitle}>
      <h2>{t.studioTitle}</h2>
      {unfit ? <Reason of={unfit} /> : <Sources channel={channel} isReady={unfit === null} />}
      {problem.value && <Reason of={problem.value} role="alert" />}
      {!unfit && <Hint />}
      {open && <Preview open={open} />}
      {open && <Controls open={open} channel={channel} />}
    </section>
  );
}
