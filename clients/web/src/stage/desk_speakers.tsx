// The speakers of an open stage, on the moderation desk.
import type { Speaker } from '../net/api';
import { ReportButton } from '../parts/report';
import { t } from '../text';
import { useFocusKept } from './focus';
import { useStage } from './requests';
import { SpeakerRow } from './speaker_row';

interface Props {
  channel: string;
  speakers: Speaker[];
  changed: () => void;
}

function DeskRow(props: Omit<Props, 'speakers'> & { speaker: Speaker }) {
  const { id, name } = props.speaker;
  const label = `${t.report}: ${name}`;
  const report = <ReportButton channel={props.channel} speaker={id} label={label} />;
  return <SpeakerRow {...props} buttons={report} />;
}

function Speakers({ channel, speakers, changed }: Props) {
  return (
    <section ref={useFocusKept()} class="box stack desk-speakers" aria-label={t.stageTitle}>
      <h2 tabIndex={-1} data-focus-home>
        {t.stageTitle}
      </h2>
      {speakers.length === 0 && <p class="muted">{t.stageNobody}</p>}
      <ul class="list">
        {speakers.map((speaker) => (
          <DeskRow key={speaker.id} channel={channel} speaker={speaker} changed={changed} />
        ))}
      </ul>
    </section>
  );
}

export function DeskSpeakers({ channel }: { channel: string }) {
  const { stage, again } = useStage(channel);
  if (!stage?.open) return null;
  return <Speakers channel={channel} speakers={stage.speakers} changed={again} />;
}
