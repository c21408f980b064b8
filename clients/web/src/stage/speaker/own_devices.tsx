// A speaker's own camera and microphone.
import { useRef } from 'preact/hooks';
import { Icon } from '../../parts/icon';
import type { Capture } from '../../studio/capture/capture';
import { Device, Meter, MusicSwitch, MuteButton } from '../../studio/device_controls';
import { capture, isAsking, problem, textOf } from '../../studio/studio';
import { t } from '../../text';
import { EchoNotes, Warning } from '../notes';
import type { Source } from './place';
import type { Visit } from './visit';

interface SourceProps {
  visit: Visit;
  source: Source;
  class?: string;
  children: string;
}

function SourceButton({ visit, source, class: style = 'btn', children }: SourceProps) {
  return (
    <button
      type="button"
      class={style}
      aria-disabled={isAsking.value}
      onClick={() => void visit.openDevices(source)}
    >
      {children}
    </button>
  );
}

function Offer({ visit }: { visit: Visit }) {
  return (
    <>
      <p class="muted small">{isAsking.value ? t.studioAllow : t.stageCheckDevices}</p>
      <div class="row wrap fill">
        <SourceButton visit={visit} source="camera" class="btn main">
          {t.stageBothDevices}
        </SourceButton>
        <SourceButton visit={visit} source="microphone">
          {t.studioSoundOnly}
        </SourceButton>
      </div>
    </>
  );
}

function Controls({ visit, open }: { visit: Visit; open: Capture }) {
  const hasCamera = Boolean(open.streams.value.camera);
  return (
    <>
      <div class="row wrap fill">
        {open.streams.value.microphone || isAsking.value ? (
          <MuteButton open={open} />
        ) : (
          <SourceButton visit={visit} source="camera" class="btn main">
            {t.stageBothDevices}
          </SourceButton>
        )}
        <SourceButton visit={visit} source={hasCamera ? 'microphone' : 'camera'}>
          {hasCamera ? t.stageCameraOff : t.stageCameraOn}
        </SourceButton>
      </div>
      <div class="row">
        <Icon name="mic" class="muted" />
        <Meter open={open} />
      </div>
      <EchoNotes open={open} />
      <details>
        <summary>{t.stageDevices}</summary>
        <div class="stack">
          {(hasCamera || isAsking.value) && <Device open={open} kind="camera" />}
          <Device open={open} kind="microphone" />
          <MusicSwitch open={open} />
        </div>
      </details>
    </>
  );
}

export function OwnDevices({ visit }: { visit: Visit }) {
  const open = capture.value;
  // A device that is being replaced keeps its controls, and so the focus.
  const hasControls = useRef(false);
  hasControls.current = open?.source.value !== undefined || (hasControls.current && isAsking.value);
  if (!window.isSecureContext) return <Warning>{t.studioProblems.insecure}</Warning>;
  return (
    <>
      {problem.value && <Warning role="alert">{textOf(problem.value)}</Warning>}
      {open && hasControls.current ? (
        <Controls visit={visit} open={open} />
      ) : (
        <Offer visit={visit} />
      )}
    </>
  );
}
