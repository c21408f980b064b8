// The preview of an open studio, with its buttons and devices.
import { useLayoutEffect, useRef } from 'preact/hooks';
import { LiveAudienceNote } from '../audience/note';
import { Icon } from '../parts/icon';
import { tenths } from '../app/format';
import { t } from '../text';
import { start, stop } from './broadcast';
import { QUALITIES, type Capture } from './capture/capture';
import { Choice, Device, Meter, MusicSwitch, MuteButton } from './device_controls';
import { phase, talkChannel } from './state';
import { adjust, closeDevices, isAsking, sender } from './studio';

interface Props {
  open: Capture;
}

export function Preview({ open }: Props) {
  const place = useRef<HTMLDivElement>(null);
  const isMirror =
    talkChannel.value === undefined && // a mix has names and other people in it
    open.source.value === 'camera' &&
    open.settingsOf('camera')?.facingMode !== 'environment';
  const bps = sender.value?.line.value.bps;
  useLayoutEffect(() => place.current?.replaceChildren(open.scene.canvas), [open]);
  return (
    <div class="pic">
      <div ref={place} class={isMirror ? 'mirror' : ''} role="img" aria-label={t.studioPreview} />
      <span class={phase.value === 'live' ? 'live flow' : 'mark'} role="status">
        {t.studioPhases[phase.value]}
      </span>
      {phase.value === 'live' && !!bps && (
        <span class="mark">
          <bdi>{tenths(bps / 1e6)} Mbit/s</bdi>
        </span>
      )}
    </div>
  );
}

function MainButton({ channel }: { channel: string }) {
  const isOff = phase.value === 'off';
  const isWaiting = isOff ? isAsking.value : phase.value === 'ending';
  const press = () => {
    if (isWaiting) return;
    if (isOff) void start(channel);
    else if (phase.value === 'connecting' || confirm(t.studioEndSure)) stop();
  };
  return (
    <button
      type="button"
      class={isOff ? 'btn main' : 'btn line danger'}
      aria-disabled={isWaiting}
      onClick={press}
    >
      {isOff ? t.studioStart : t.endBroadcast}
    </button>
  );
}

export function Controls({ open, channel }: Props & { channel: string }) {
  const isOff = phase.value === 'off';
  const cameras = open.devices.value.filter(({ kind }) => kind === 'videoinput');
  // A camera that is being replaced keeps its controls, and so the focus.
  const camera = useRef<MediaTrackSettings | undefined>(undefined);
  camera.current = open.settingsOf('camera') ?? (isAsking.value ? camera.current : undefined);
  return (
    <>
      <div class="stack studio-run">
        <div class="row">
          <MuteButton open={open} />
          <Meter open={open} />
          {camera.current?.facingMode && cameras.length > 1 && (
            <button
              type="button"
              class="ib"
              aria-label={t.studioFlip}
              title={t.studioFlip}
              onClick={() => void adjust(() => open.flipCamera())}
            >
              <Icon name="flip" />
            </button>
          )}
        </div>
        <LiveAudienceNote channel={channel} />
        <div class="row wrap actions">
          <MainButton channel={channel} />
          {isOff && (
            <button type="button" class="btn" onClick={closeDevices}>
              {t.close}
            </button>
          )}
        </div>
      </div>
      <div class="stack studio-devices">
        <div class="cols">
          {camera.current && <Device open={open} kind="camera" />}
          <Device open={open} kind="microphone" />
          <Choice
            label={t.quality}
            value={String(open.scene.lines)}
            disabled={!isOff}
            options={QUALITIES.map((lines) => [String(lines), `${lines}p`])}
            change={(lines) => void adjust(() => open.setQuality(Number(lines)))}
          />
        </div>
        <MusicSwitch open={open} />
        <p class="muted small">{t.studioMusicHint}</p>
      </div>
    </>
  );
}
