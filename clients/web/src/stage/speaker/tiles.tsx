// The pictures on a speaker's page: their own, and those of the others.
import { useLayoutEffect, useRef } from 'preact/hooks';
import { Icon } from '../../parts/icon';
import type { Capture } from '../../studio/capture/capture';
import { capture } from '../../studio/studio';
import { t } from '../../text';
import { PersonPicture } from '../picture';
import { HOST_ID, type Person } from '../talk/messages';
import type { Talk } from '../talk/talk';
import type { Visit } from './visit';

/** It is the camera, or the mix while the speaker broadcasts. */
function OwnScene({ open, mixes }: { open: Capture; mixes: boolean }) {
  const place = useRef<HTMLDivElement>(null);
  const isMirror = !mixes && open.settingsOf('camera')?.facingMode !== 'environment';
  useLayoutEffect(() => place.current?.replaceChildren(open.scene.canvas), [open]);
  return (
    <div ref={place} class={isMirror ? 'mirror' : ''} role="img" aria-label={t.studioPreview} />
  );
}

function OwnTile({ mixes }: { mixes: boolean }) {
  const open = capture.value;
  const hasScene = open && (mixes || open.streams.value.camera);
  return (
    <li>
      <div class="person-picture">
        {hasScene ? <OwnScene open={open} mixes={mixes} /> : <Icon name="user" class="large" />}
      </div>
      <p class="row">
        <strong class="one">{mixes ? t.studioPreview : t.stageYou}</strong>
        {open?.isMuted.value && <span class="mark">{t.stageMuted}</span>}
      </p>
    </li>
  );
}

function OtherTile({ talk, person }: { talk: Talk; person: Person }) {
  const { id, name, state, muted, connected, microphone } = person;
  return (
    <li aria-label={name}>
      <PersonPicture person={person} peer={talk.peers.value.get(id)} />
      <p class="row">
        <strong class="one" dir="auto">
          {name}
        </strong>
        <span class="mark">{id === HOST_ID ? t.stageHost : t.stageStates[state]}</span>
        {(muted || (connected && !microphone)) && <span class="mark">{t.stageMuted}</span>}
      </p>
    </li>
  );
}

export function Tiles({ visit }: { visit: Visit }) {
  const talk = visit.talk.value;
  const state = talk?.state.value;
  const others = state?.people.filter(({ id }) => id !== state.you) ?? [];
  return (
    <ul class="people-tiles">
      {talk && others.map((person) => <OtherTile key={person.id} talk={talk} person={person} />)}
      <OwnTile key="own" mixes={visit.mixes.value} />
    </ul>
  );
}
