// A speaker in a list, with what hosts and moderators can both do.
import type { ComponentChildren } from 'preact';
import type { Speaker } from '../net/api';
import { Icon } from '../parts/icon';
import { t } from '../text';
import { changeSpeaker, removeSpeaker } from './requests';
import './speakers.css';

interface Props {
  channel: string;
  speaker: Speaker;
  changed: () => void;
  picture?: ComponentChildren;
  /** Before the common buttons. */
  buttons?: ComponentChildren;
  /** Below the buttons. */
  children?: ComponentChildren;
}

function MuteSpeaker({ channel, speaker: { id, name, muted }, changed }: Props) {
  const label = muted ? t.stageUnmuteOf(name) : t.stageMuteOf(name);
  return (
    <button
      type="button"
      class={muted ? 'ib bad' : 'ib'}
      aria-label={label}
      title={label}
      onClick={() => void changeSpeaker(channel, id, { muted: !muted }).then(changed)}
    >
      <Icon name={muted ? 'micOff' : 'mic'} />
    </button>
  );
}

function RemoveSpeaker({ channel, speaker: { id, name, state }, changed }: Props) {
  const remove = () => {
    if (state !== 'waiting' && !confirm(t.stageRemoveSure(name))) return;
    void removeSpeaker(channel, id).then(changed);
  };
  const label = t.stageRemoveOf(name);
  return (
    <button type="button" class="ib bad" aria-label={label} title={label} onClick={remove}>
      <Icon name="x" />
    </button>
  );
}

export function SpeakerRow(props: Props) {
  const { name, user, state, seat, muted, broadcasts_to: otherChannel } = props.speaker;
  const facts = [
    user === null ? t.stageNoAccount : `\u2066@${user}\u2069`,
    seat > 0 && t.stageSeat(seat),
    muted && t.stageMuted,
    otherChannel && t.stageBroadcastsOn(otherChannel),
  ];
  return (
    <li class="speaker" aria-label={name} data-state={state}>
      <div class="row">
        {props.picture}
        <div class="grow">
          <p class="one" dir="auto">
            <strong>{name}</strong>
          </p>
          <p class={state === 'on_air' ? 'live' : 'mark'}>{t.stageStates[state]}</p>
          <p class="muted small">{facts.filter(Boolean).join(' · ')}</p>
        </div>
      </div>
      <div class="row speaker-buttons">
        {props.buttons}
        {state !== 'waiting' && <MuteSpeaker {...props} />}
        <RemoveSpeaker {...props} />
      </div>
      {props.children}
    </li>
  );
}
