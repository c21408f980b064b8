// The channel's automatic captions: the setting, what they need, and its earlier recordings.
import { useState } from 'preact/hooks';
import { languageName } from '../app/format';
import { useLoaded } from '../app/hooks';
import {
  ask,
  type AutomaticCaptions as Setup,
  type NewTranscriptions,
  type Result,
  type Transcriptions,
} from '../net/api';
import { CardsLoading } from '../parts/cards_loading';
import { SelectField } from '../parts/field';
import { CustomForm, Form } from '../parts/form';
import { Icon } from '../parts/icon';
import { Problem } from '../parts/problem';
import { withCaptionText } from '../recording/refusals';
import { t } from '../text';
import { WaitingNote } from '../upgrade/note';

const MODES = ['off', 'recordings', 'live'];
const PENDING_MS = 5000;

function Missing({ channel, setup }: { channel: string; setup: Setup }) {
  const obstacles = setup.missing.filter((name) => name in t.captionObstacles);
  return (
    <>
      {obstacles.map((name) => (
        <p key={name} class="note warn">
          <Icon name="warn" />
          <span>
            {t.captionObstacles[name]}{' '}
            {name === 'no_language' && (
              <a href={`/-/go-live/${channel}`}>{t.chooseChannelLanguage}</a>
            )}
          </span>
        </p>
      ))}
    </>
  );
}

function Facts({ server, language, sends_protected: sendsProtected }: Setup) {
  if (server === null) return null;
  return (
    <dl class="stack">
      <div>
        <dt class="label">{t.speechServer}</dt>
        <dd>
          <bdi>{server}</bdi>
        </dd>
      </div>
      {language && (
        <div>
          <dt class="label">{t.spokenLanguage}</dt>
          <dd>{languageName(language)}</dd>
        </div>
      )}
      <div>
        <dt class="label">{t.protectedVideos}</dt>
        <dd>{sendsProtected ? t.protectedAudioSent : t.protectedAudioKept}</dd>
      </div>
    </dl>
  );
}

type Counts = Pick<NewTranscriptions, 'requested' | 'protected'>;

/** One request takes a limited number of recordings. */
async function requestEarlier(channel: string): Promise<Result<Counts>> {
  const counts = { requested: 0, protected: 0 };
  for (let after: string | undefined; ;) {
    const answer = await ask('POST', `/api/channels/${channel}/transcriptions`, { after });
    if (!answer.ok) return withCaptionText(answer);
    counts.requested += answer.value.requested;
    counts.protected += answer.value.protected;
    if (!answer.value.next) return { ok: true, value: counts };
    after = answer.value.next;
  }
}

function Earlier({ channel }: { channel: string }) {
  const path = `/api/channels/${channel}/transcriptions`;
  const { value, again } = useLoaded(() => ask<Transcriptions>('GET', path), path, PENDING_MS);
  const [counts, setCounts] = useState<Counts>();
  const pending = value?.ok ? value.value.pending : 0;
  const done = (newest: Counts) => {
    setCounts(newest);
    again();
  };
  return (
    <div class="box stack">
      <h2>{t.earlierRecordings}</h2>
      <p class="muted">{t.earlierRecordingsText}</p>
      <CustomForm send={() => requestEarlier(channel)} done={done} button={t.captionEarlier}>
        <p role="status">
          {counts && t.recordingsRequested(counts.requested)}{' '}
          {counts && counts.protected > 0 && t.recordingsWithheld(counts.protected)}{' '}
          {(pending > 0 || Boolean(counts?.requested)) && t.recordingsPending(pending)}
        </p>
      </CustomForm>
    </div>
  );
}

export function AutomaticCaptions({ channel }: { channel: string }) {
  const path = `/api/channels/${channel}/captions/automatic`;
  const { value: answer, again } = useLoaded(() => ask<Setup>('GET', path), path);
  if (!answer) return <CardsLoading n={2} />;
  if (!answer.ok) return <Problem why={answer} />;
  const setup = answer.value;
  return (
    <div class="cols">
      <div class="box stack">
        <h2>{t.automaticCaptions}</h2>
        <p class="muted">{t.automaticCaptionsText}</p>
        <WaitingNote version="0.6" />
        <Missing channel={channel} setup={setup} />
        <Form method="PUT" path={`/api/channels/${channel}/settings`} done={again}>
          <SelectField
            label={t.captionWhat}
            name="auto_captions"
            defaultValue={setup.mode}
            options={MODES.map((mode) => [mode, t.captionModes[mode]])}
          />
        </Form>
        <Facts {...setup} />
      </div>
      {setup.server !== null && setup.mode !== 'off' && <Earlier channel={channel} />}
    </div>
  );
}
