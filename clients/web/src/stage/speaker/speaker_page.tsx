// The page of a speaker, from the invitation to the end of the talk.
import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useMemo, useState } from 'preact/hooks';
import { useLoaded } from '../../app/hooks';
import { me } from '../../app/session';
import { Logo } from '../../brand/parts';
import { ask, type Result, type StageInvitation } from '../../net/api';
import { Field } from '../../parts/field';
import { Form } from '../../parts/form';
import { Icon } from '../../parts/icon';
import { later } from '../../parts/later';
import { explain, invalid, type Why } from '../../parts/problem';
import { capture } from '../../studio/studio';
import { t, withTexts } from '../../text';
import { useFocusKept } from '../focus';
import { TalkNotes, Warning } from '../notes';
import { stagePath } from '../requests';
import type { Person } from '../talk/messages';
import type { Talk } from '../talk/talk';
import { OwnDevices } from './own_devices';
import { Tiles } from './tiles';
import { Visit, type Ending } from './visit';
import './speaker_page.css';

const CoStream = later(
  async () => (await withTexts('co_stream', import('./co_stream'))).CoStream,
  () => null,
);

const INVITATION_MS = 5000;
const NAME_LENGTH_MAX = 32;

interface Props {
  visit: Visit;
  link: string;
}

function PublicityNote({ recorded, channels }: Pick<StageInvitation, 'recorded' | 'channels'>) {
  const names = channels.join(', ');
  return (
    <p class="note publicity" role="status">
      <Icon name="eye" />
      <span>{recorded ? t.stageRecorded(names) : t.stageNotRecorded(names)}</span>
    </p>
  );
}

/** A log-in's way back is in its query, where the link's secret must not be. So this tab stays. */
function LogInFirst() {
  return (
    <>
      <Warning role="alert">{t.stageLinkNeedsLogIn}</Warning>
      <a class="btn main" href="/-/login" target="_blank" rel="noopener">
        {t.logIn}
      </a>
    </>
  );
}

const needsLogIn = (why: Why | undefined) => me.value === null && why?.code === 'wrong_user';

function JoinForm({ visit, link }: Props) {
  const [refusal, noteRefusal] = useState<Why>();
  if (needsLogIn(refusal)) return <LogInFirst />;
  const review = () =>
    capture.peek()?.streams.peek().microphone
      ? ({ ok: true, value: {} } as const)
      : invalid('', t.stageNeedsMicrophone);
  return (
    <Form
      path={`${stagePath(visit.channel)}/speakers`}
      fixed={{ link }}
      button={t.stageAskToJoin}
      isDisposable
      review={review}
      failed={noteRefusal}
      done={({ key }) => visit.join(key)}
    >
      <Field
        label={t.stageYourName}
        hint={t.stageYourNameHint}
        name="name"
        dir="auto"
        autocomplete="nickname"
        maxLength={NAME_LENGTH_MAX}
        pattern=".*\S.*"
        defaultValue={me.value?.display_name}
        required
      />
    </Form>
  );
}

function Refused({ why }: { why: Why }) {
  const isBadLink = why.code === 'invalid_link' || why.status === 400 || why.status === 404;
  if (needsLogIn(why)) return <LogInFirst />;
  return <Warning role="alert">{isBadLink ? t.stageBadLink : explain(why)}</Warning>;
}

function ReturnButton({ visit, speakerKey }: { visit: Visit; speakerKey: string }) {
  return (
    <button type="button" class="btn main" onClick={() => visit.join(speakerKey)}>
      {t.stageContinueHere}
    </button>
  );
}

function Ended({ visit, ending }: { visit: Visit; ending: Ending }) {
  const key = visit.key.value;
  if (ending === 'replaced' && key) return <ReturnButton visit={visit} speakerKey={key} />;
  return (
    <button type="button" class="btn" onClick={() => (visit.ending.value = undefined)}>
      {t.stageToInvitation}
    </button>
  );
}

function InTalk({ visit, talk }: { visit: Visit; talk: Talk }) {
  const self = talk.self.value;
  return (
    <>
      {self && !capture.value && <Warning role="status">{t.stageNeedsMicrophone}</Warning>}
      {self?.muted && <Warning role="alert">{t.stageYouAreMuted}</Warning>}
      <TalkNotes talk={talk} />
      <button type="button" class="btn line danger" onClick={() => void visit.leave()}>
        <Icon name="out" />
        {t.stageLeave}
      </button>
    </>
  );
}

interface View {
  title: string;
  text?: string;
  /** It is set while the speaker can use their devices. */
  publicity?: Pick<StageInvitation, 'recorded' | 'channels'>;
  actions?: ComponentChildren;
}

function meaningOf({ state, muted }: Person, mixes: boolean): string {
  const isHeard = !muted && Boolean(capture.value?.streams.value.microphone);
  const meaning = state === 'on_air' && !isHeard ? undefined : t.stageMeanings[state];
  return [meaning, mixes && t.stageOwnViewers].filter(Boolean).join(' ');
}

/** The node reports a revoked link as a removal, so the page asks whether the link still works. */
function viewOfTurnedAway(visit: Visit, answer: Result<StageInvitation> | undefined): View {
  if (!answer) return { title: t.loading };
  if (!answer.ok && answer.code === 'invalid_link') {
    return { title: t.stageLinkEnded, text: t.stageAskForLink };
  }
  return { title: t.stageEnds.removed!, actions: <Ended visit={visit} ending="turned_away" /> };
}

function viewOf({ visit, link }: Props, answer: Result<StageInvitation> | undefined): View {
  const ending = visit.ending.value;
  const talk = visit.talk.value;
  const self = talk?.self.value;
  const key = visit.key.value;
  if (ending) {
    const title = t.stageEnds[ending] ?? t.stageEnds.forbidden!;
    return { title, actions: <Ended visit={visit} ending={ending} /> };
  }
  const invitation = answer?.ok ? answer.value : undefined;
  if (talk) {
    return {
      title: self ? t.stageYouAre[self.state]! : t.studioPhases.connecting!,
      text: self && meaningOf(self, visit.mixes.value),
      publicity: talk.state.value ?? invitation,
      actions: <InTalk visit={visit} talk={talk} />,
    };
  }
  if (!answer) return { title: t.loading };
  // A place outlasts the link with which the speaker came.
  if (key && invitation?.open !== false) {
    const actions = <ReturnButton visit={visit} speakerKey={key} />;
    return { title: t.stageWelcomeBack, publicity: invitation, actions };
  }
  if (!answer.ok) return { title: t.invitation, actions: <Refused why={answer} /> };
  return {
    title: t.stageInvites(answer.value.display_name),
    publicity: invitation,
    actions: answer.value.open ? (
      <JoinForm visit={visit} link={link} />
    ) : (
      <Warning role="status">{t.stageNotOpenYet}</Warning>
    ),
  };
}

const askInvitation = ({ visit, link }: Props) =>
  ask('POST', `${stagePath(visit.channel)}/invitation`, { link });

/** It is requested again until the speaker joins, because the stage may open or begin to record. */
function useInvitation({ visit, link }: Props): Result<StageInvitation> | undefined {
  const isOutside = !visit.talk.value && !visit.ending.value;
  const load = async (isRefresh: boolean) => {
    if (!isOutside) return undefined;
    const answer = await askInvitation({ visit, link });
    const mayPass = !answer.ok && (answer.status === 0 || answer.status >= 429);
    return isRefresh && mayPass ? undefined : answer;
  };
  const key = `${link} ${isOutside} ${me.value?.user}`;
  return useLoaded(load, key, INVITATION_MS, undefined, true).value;
}

/** The invitation as it is after the speaker was turned away. An earlier response is forgotten. */
function useInvitationAfterWait(props: Props): Result<StageInvitation> | undefined {
  const isTurnedAway = props.visit.ending.value === 'turned_away';
  const load = async () => (isTurnedAway ? askInvitation(props) : null);
  return useLoaded(load, `${props.link} ${isTurnedAway}`).value ?? undefined;
}

export function SpeakerPage({ channel, link }: { channel: string; link: string }) {
  const visit = useMemo(() => new Visit(channel), [channel]);
  useLayoutEffect(() => {
    visit.start();
    return () => visit.stop();
  }, [visit]);
  const invitation = useInvitation({ visit, link });
  const afterWait = useInvitationAfterWait({ visit, link });
  const { title, text, publicity, actions } =
    visit.ending.value === 'turned_away'
      ? viewOfTurnedAway(visit, afterWait)
      : viewOf({ visit, link }, invitation);
  const self = visit.talk.value?.self.value;
  const showsDevices = publicity !== undefined;
  useLayoutEffect(() => {
    if (!showsDevices) visit.closeDevices();
  }, [showsDevices]);
  return (
    <main
      ref={useFocusKept()}
      class={self?.seat ? 'page speaker-page' : 'page mid speaker-page'}
      id="main"
      tabIndex={-1}
    >
      {!visit.talk.value && <Logo />}
      <div class="stack tight" aria-live="polite" data-state={self?.state}>
        <h1 tabIndex={-1} data-focus-home>
          {title}
        </h1>
        {text && <p class="muted">{text}</p>}
      </div>
      {publicity && <PublicityNote {...publicity} />}
      <div class={publicity ? 'speaker-columns' : 'speaker-alone'}>
        {publicity && <Tiles visit={visit} />}
        <div class="stack">
          <div class={publicity ? 'box stack' : 'stack'}>
            {publicity && <OwnDevices visit={visit} />}
            {actions}
          </div>
          {self?.may_broadcast && <CoStream visit={visit} id={self.id} />}
        </div>
      </div>
    </main>
  );
}
