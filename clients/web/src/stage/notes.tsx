// Tells the host and the speakers what disturbs their talk.
import type { ComponentChildren } from 'preact';
import { Icon } from '../parts/icon';
import type { Capture } from '../studio/capture/capture';
import { t } from '../text';
import type { Talk } from './talk/talk';

interface WarningProps {
  role?: 'alert' | 'status';
  children: ComponentChildren;
}

export function Warning({ role, children }: WarningProps) {
  return (
    <p class="note warn" role={role}>
      <Icon name="warn" />
      <span>{children}</span>
    </p>
  );
}

function troubleOf(talk: Talk): string | undefined {
  const port = talk.closedPort.value;
  if (talk.connection.value === 'reconnecting') return t.studioPhases.reconnecting;
  if (talk.state.value?.problem === 'no_forwarder') return t.stageNoForwarder;
  if (port) return t.stagePortClosed(String(port.port), port.host);
  return talk.holdsVideoBack.value ? t.stageThinLine : undefined;
}

export function TalkNotes({ talk }: { talk: Talk }) {
  const trouble = troubleOf(talk);
  return (
    <>
      {trouble && <Warning role="alert">{trouble}</Warning>}
      {talk.isAudioBlocked.value && (
        <button type="button" class="btn main" onClick={() => talk.resumeAudio()}>
          <Icon name="vol" />
          {t.stageHearOthers}
        </button>
      )}
    </>
  );
}

/** The settings with which voices can travel around again, or backstage can reach viewers. */
export function EchoNotes({ open }: { open: Capture }) {
  const surface = open.streams.value.screen?.getVideoTracks()[0].getSettings().displaySurface;
  const sharesMoreThanTab = open.streams.value.screen && surface !== 'browser';
  return (
    <>
      {open.isMusic.value && <Warning role="status">{t.stageMusicEcho}</Warning>}
      {sharesMoreThanTab && <Warning role="status">{t.stageScreenShows}</Warning>}
    </>
  );
}
