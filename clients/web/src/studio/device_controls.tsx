// The controls of open devices, for the studio and for the people on a stage.
import { useId } from 'preact/hooks';
import { Switch } from '../parts/field';
import { Icon } from '../parts/icon';
import { t } from '../text';
import type { Capture } from './capture/capture';
import { adjust, isAsking } from './studio';

interface Props {
  open: Capture;
}

export function MuteButton({ open }: Props) {
  const isMuted = open.isMuted.value;
  return (
    <button
      type="button"
      class={isMuted ? 'btn danger' : 'btn'}
      disabled={!open.streams.value.microphone}
      onClick={() => open.mute(!isMuted)}
    >
      <Icon name={isMuted ? 'micOff' : 'mic'} />
      {isMuted ? t.studioUnmute : t.studioMute}
    </button>
  );
}

export function Meter({ open }: Props) {
  const level = open.mixer.level.value;
  return (
    <div class="bar grow" role="meter" aria-label={t.studioLevel} aria-valuenow={level}>
      <i style={{ '--v': `${level}%` }} />
    </div>
  );
}

interface ChoiceProps {
  label: string;
  value: string;
  options: string[][];
  disabled?: boolean;
  change: (value: string) => void;
}

export function Choice({ label, options, change, ...select }: ChoiceProps) {
  const id = useId();
  return (
    <div class="field">
      <label for={id}>{label}</label>
      <select id={id} {...select} onChange={({ currentTarget: { value } }) => change(value)}>
        {options.map(([value, name]) => (
          <option key={value} value={value}>
            {name}
          </option>
        ))}
      </select>
    </div>
  );
}

interface DeviceProps extends Props {
  kind: 'camera' | 'microphone';
  /** Runs the change, if the devices are not the studio's. */
  apply?: typeof adjust;
}

export function Device({ open, kind, apply = adjust }: DeviceProps) {
  const label = t.studioSources[kind]!;
  const wanted = kind === 'camera' ? 'videoinput' : 'audioinput';
  const options = open.devices.value
    .filter((device) => device.kind === wanted)
    .map((device, i) => [device.deviceId, device.label || `${label} ${i + 1}`]);
  if (options.length === 0) return null;
  return (
    <Choice
      label={label}
      options={options}
      value={open.settingsOf(kind)?.deviceId ?? ''}
      change={(exact) => void apply(() => open.change(kind, { deviceId: { exact } }))}
    />
  );
}

export function MusicSwitch({ open, apply = adjust }: Omit<DeviceProps, 'kind'>) {
  return (
    <Switch
      isOn={open.isMusic.value}
      isBusy={isAsking.value}
      change={(isOn) => void apply(() => open.setMusic(isOn))}
    >
      {t.studioMusic}
    </Switch>
  );
}
