// The form of a report. For a broadcast with speakers, it also asks whom the report is about.
import { useLayoutEffect } from 'preact/hooks';
import { useLoaded } from '../app/hooks';
import { expectedUser } from '../app/session';
import { json, type ShownSpeakers } from '../net/api';
import { t } from '../text';
import { Field, SelectField } from './field';
import { Form, type Values } from './form';

export interface Subject {
  channel: string;
  broadcast?: string;
  clip?: string;
  /** Without a broadcast, only moderators can name one. */
  speaker?: number;
}

function SpeakerField({ channel, broadcast }: Subject) {
  const path = `/api/channels/${channel}/broadcasts/${broadcast}/speakers`;
  const speakers = useLoaded(() => json<ShownSpeakers>(path), path).value?.speakers;
  if (!speakers?.length) return null;
  const options = speakers.map(({ id, name }) => [String(id), name] as const);
  return (
    <SelectField
      label={t.stageReportAbout}
      name="speaker"
      options={[['', t.channel], ...options]}
    />
  );
}

const membersOf = ({ reason, speaker }: Values) => ({
  reason,
  ...(speaker && { speaker: Number(speaker) }),
});

export function ReportForm({ about, done }: { about: Subject; done: () => void }) {
  // The dialog may have opened before this part had loaded.
  useLayoutEffect(() => document.querySelector<HTMLElement>('dialog [name=reason]')?.focus(), []);
  return (
    <Form
      path={expectedUser() === undefined ? '/api/reports/anonymous' : '/api/reports'}
      fixed={about}
      prepare={membersOf}
      button={t.send}
      done={done}
    >
      <Field label={t.reportWhy} name="reason" dir="auto" required autofocus />
      {about.broadcast && <SpeakerField {...about} />}
    </Form>
  );
}
