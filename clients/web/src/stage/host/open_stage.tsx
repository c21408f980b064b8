// An open stage as its host sees it: the people, the layout, and the host's own microphone.
import { useState } from 'preact/hooks';
import type { Speaker, Stage } from '../../net/api';
import { Switch } from '../../parts/field';
import { Icon } from '../../parts/icon';
import type { Capture } from '../../studio/capture/capture';
import { Choice, Device, Meter, MusicSwitch, MuteButton } from '../../studio/device_controls';
import { capture, textOf } from '../../studio/studio';
import { t } from '../../text';
import { EchoNotes, TalkNotes, Warning } from '../notes';
import { PersonPicture } from '../picture';
import { changeSpeaker, changeStage, type StageChange } from '../requests';
import { SpeakerRow } from '../speaker_row';
import { personOf } from '../talk/hearing';
import { HOST_ID } from '../talk/messages';
import type { Talk } from '../talk/talk';
import { adjustMicrophone, joinTalk, microphone, microphoneProblem, talk } from './hosting';

export { joinTalk, leaveTalk } from './hosting';

/** The second half of a double click must not take the next step, and put a stranger on air. */
const STEP_PAUSE_MS = 800;

interface Props {
  channel: string;
  changed: () => void;
}

/** Each state has one next step, so one button keeps the focus through all of them. */
function stepOf({ state }: Speaker) {
  if (state === 'waiting') return { to: 'backstage', label: t.stageAdmit } as const;
  if (state === 'backstage') return { to: 'on_air', label: t.stagePutOnAir } as const;
  return { to: 'backstage', label: t.stageTakeOffAir } as const;
}

function StepButton({ channel, speaker, changed }: Props & { speaker: Speaker }) {
  const [isBusy, setBusy] = useState(false);
  const { to, label } = stepOf(speaker);
  const press = async () => {
    if (isBusy) return;
    setBusy(true);
    await changeSpeaker(channel, speaker.id, { state: to });
    changed();
    setTimeout(() => setBusy(false), STEP_PAUSE_MS);
  };
  return (
    <button
      type="button"
      class={speaker.state === 'on_air' ? 'btn grow' : 'btn main grow'}
      aria-disabled={isBusy}
      onKeyDown={(event) => event.repeat && event.key === 'Enter' && event.preventDefault()}
      onClick={() => void press()}
    >
      {label}
    </button>
  );
}

/** The host's own browser may reach the port, as from the server's network, and a speaker's not. */
function SpeakerPortNote({ running, id }: { running: Talk; id: number }) {
  const port = running.state.value?.candidates[0]?.port;
  if (!port || !running.peers.value.get(id)?.isCutOff.value) return null;
  return <Warning role="alert">{t.stageSpeakerPort(String(port))}</Warning>;
}

function HostRow({ running, ...props }: Props & { speaker: Speaker; running?: Talk }) {
  const { channel, speaker, changed } = props;
  const { id, state, user } = speaker;
  const person = running?.state.value && personOf(running.state.value, id);
  const button = <StepButton {...props} />;
  const picture = person && <PersonPicture person={person} peer={running.peers.value.get(id)} />;
  return (
    <SpeakerRow {...props} picture={picture} buttons={button}>
      {running && <SpeakerPortNote running={running} id={id} />}
      {user !== null && state !== 'waiting' && (
        <Switch
          isOn={speaker.may_broadcast}
          change={(isOn) => void changeSpeaker(channel, id, { may_broadcast: isOn }).then(changed)}
        >
          {t.stageMayBroadcast}
        </Switch>
      )}
    </SpeakerRow>
  );
}

type Arrangement = Pick<Stage, 'layout' | 'featured' | 'speakers'>;

function Layout({ channel, changed, layout, featured, speakers }: Props & Arrangement) {
  const change = (to: StageChange) => void changeStage(channel, to).then(changed);
  const admitted = speakers.filter(({ state }) => state !== 'waiting');
  return (
    <div class="cols">
      <Choice
        label={t.stageLayout}
        value={layout}
        options={Object.entries(t.stageLayouts)}
        change={(value) => change({ layout: value as Stage['layout'] })}
      />
      {layout === 'focus' && (
        <Choice
          label={t.stageFeatured}
          value={String(featured)}
          options={[[String(HOST_ID), t.stageYou], ...admitted.map((s) => [String(s.id), s.name])]}
          change={(id) => change({ featured: Number(id) })}
        />
      )}
    </div>
  );
}

function OwnMicrophone({ open }: { open: Capture }) {
  const problem = microphoneProblem.value;
  return (
    <>
      {problem && <Warning role="alert">{textOf(problem)}</Warning>}
      {problem && !open.streams.value.microphone ? (
        <button
          type="button"
          class="btn"
          onClick={() => void adjustMicrophone(() => open.show('microphone'))}
        >
          <Icon name="mic" />
          {t.tryNow}
        </button>
      ) : (
        <div class="row">
          <MuteButton open={open} />
          <Meter open={open} />
        </div>
      )}
      <p class="muted small">{t.stageWithoutStudio}</p>
      <details>
        <summary>{t.stageDevices}</summary>
        <Device open={open} kind="microphone" apply={adjustMicrophone} />
        <MusicSwitch open={open} apply={adjustMicrophone} />
      </details>
    </>
  );
}

function Outside({ channel }: { channel: string }) {
  if (!window.isSecureContext) return <Warning>{t.studioProblems.insecure}</Warning>;
  return (
    <>
      <Warning role="status">{t.stageNotInTalk}</Warning>
      <button type="button" class="btn main" onClick={() => void joinTalk(channel)}>
        <Icon name="mic" />
        {t.stageJoinTalk}
      </button>
    </>
  );
}

/** The talk's state is newer than the one that was requested. */
function arrangementOf(running: Talk | undefined, stage: Stage | undefined) {
  const state = running?.state.value;
  if (!state) return stage;
  const speakers = state.people.filter(({ id }) => id !== HOST_ID);
  return { layout: state.layout, featured: state.featured, speakers };
}

export function OpenStage({ stage, ...props }: Props & { stage: Stage | undefined }) {
  const { channel } = props;
  const running = talk.value?.channel === channel ? talk.value : undefined;
  const arrangement = arrangementOf(running, stage);
  const speakers = arrangement?.speakers ?? [];
  const own = running && microphone.value;
  const devices = running && (own ?? capture.value);
  return (
    <>
      {running ? <TalkNotes talk={running} /> : <Outside channel={channel} />}
      {devices && <EchoNotes open={devices} />}
      {speakers.length === 0 && <p class="muted">{t.stageNobody}</p>}
      <ul class="list">
        {speakers.map((speaker) => (
          <HostRow key={speaker.id} {...props} speaker={speaker} running={running} />
        ))}
      </ul>
      {speakers.some(({ state }) => state === 'backstage') && (
        <p class="muted small">{t.stageHostIsHeard}</p>
      )}
      {arrangement && <Layout {...props} {...arrangement} />}
      {own && <OwnMicrophone open={own} />}
    </>
  );
}
