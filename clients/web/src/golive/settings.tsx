// The channel's qualities and audio tracks, and what happens when its encoder fails.
import { useState } from 'preact/hooks';
import type { StreamSettings } from '../net/api';
import { CardsLoading } from '../parts/cards_loading';
import { CopyField, Labelled, SwitchField } from '../parts/field';
import { Form, type Values } from '../parts/form';
import { Icon } from '../parts/icon';
import { LanguageField } from '../parts/language_field';
import { Problem } from '../parts/problem';
import { t } from '../text';
import { WaitingNote } from '../upgrade/note';
import { OtherSettings } from './fields';
import { useSettings } from './use_settings';

const TRACKS_MAX = 8;
const UNKNOWN_LANGUAGE = 'und';

interface Props {
  channel: string;
  stored: StreamSettings;
}

const namesOf = (ladder: string) => ladder.split(' ').filter((name) => name && name !== 'none');

function Encode({ channel, stored: { encode } }: Props) {
  const names = { always: t.encodeAlways, on_demand: t.encodeOnDemand };
  const option = (value: string) => ({ value, selected: value === encode.channel });
  return (
    <Form method="PUT" path={`/api/channels/${channel}/settings`} fixed={{ encode: '' }}>
      <Labelled label={t.encodeWhen} hint={t.encodeHint}>
        {(link) => (
          <select name="encode" {...link}>
            <option {...option('')}>{t.encodeDefault(names[encode.cluster])}</option>
            <option {...option('always')} disabled={!encode.may_choose_always}>
              {names.always}
            </option>
            <option {...option('on_demand')}>{names.on_demand}</option>
          </select>
        )}
      </Labelled>
    </Form>
  );
}

function Qualities({ channel, stored }: Props) {
  const [ladder, setLadder] = useState(stored.ladder);
  const offered = namesOf(stored.cluster_ladder);
  const chosen = namesOf(ladder || stored.cluster_ladder);
  const isFixed = chosen.some((name) => !offered.includes(name));
  // Nodes before 0.4 send no `encode`.
  const hasChoice = stored.encode && chosen.length > 0;
  const prepare = (values: Values) => {
    const next = offered.filter((name) => name in values);
    return { ladder: next.length === offered.length ? '' : next.join(' ') || 'none' };
  };
  const offer = offered.length > 0 ? t.qualitiesText : t.qualitiesNone;
  return (
    <div class="box stack">
      <h2>{t.qualities}</h2>
      <Form
        method="PUT"
        path={`/api/channels/${channel}/ladder`}
        prepare={prepare}
        done={(answer: { ladder: string }) => setLadder(answer.ladder)}
      >
        <p class="muted">{isFixed ? t.qualitiesFixed : offer}</p>
        {(isFixed ? chosen : offered).map((name) => (
          <SwitchField
            key={name}
            name={name}
            label={name === 'audio' ? t.qualitySound : name}
            defaultChecked={chosen.includes(name)}
            disabled={isFixed}
          />
        ))}
      </Form>
      {hasChoice && <Encode channel={channel} stored={stored} />}
    </div>
  );
}

function Outage({ channel, stored }: Props) {
  return (
    <div class="box stack">
      <h2>{t.ifEncoderFails}</h2>
      <Form
        method="PUT"
        path={`/api/channels/${channel}/placeholder`}
        prepare={(values) => ({ placeholder: 'placeholder' in values })}
      >
        <SwitchField
          name="placeholder"
          defaultChecked={stored.placeholder}
          label={t.showPlaceholder(Math.round(stored.grace_ms / 1000))}
        />
      </Form>
      <CopyField label={t.backupServer} value={stored.backup_server} />
      <p class="muted small">{t.backupText}</p>
    </div>
  );
}

function TrackOptions({ chosen }: { chosen: number | undefined }) {
  const numbers = Array.from({ length: TRACKS_MAX }, (_, i) => i + 1);
  return (
    <>
      {numbers.map((n) => (
        <option key={n} value={n} selected={n === chosen}>
          {t.trackNumber(n)}
        </option>
      ))}
    </>
  );
}

function TrackChoice({ channel, stored: { audio_tracks: tracks } }: Props) {
  return (
    <Form method="PUT" path={`/api/channels/${channel}/settings`} fixed={{ restream_track: '' }}>
      <WaitingNote version="0.6" what={[t.recordedTrack, t.restreamTrack]} />
      <Labelled label={t.recordedTrack} hint={t.recordedTrackHint}>
        {(link) => (
          <select name="recorded_track" {...link}>
            <TrackOptions chosen={tracks.recorded} />
          </select>
        )}
      </Labelled>
      <Labelled label={t.restreamTrack}>
        {(link) => (
          <select name="restream_track" {...link}>
            <option value="" selected={tracks.restream_follows}>
              {t.sameAsRecorded}
            </option>
            <TrackOptions chosen={tracks.restream_follows ? undefined : tracks.restreamed} />
          </select>
        )}
      </Labelled>
    </Form>
  );
}

function Tracks({ channel, stored }: Props) {
  const [tracks, setTracks] = useState(stored.languages.split(' '));
  const prepare = (values: Values) => {
    const codes = tracks.map((_, i) => values[`track${i}`] ?? UNKNOWN_LANGUAGE);
    while (codes[codes.length - 1] === UNKNOWN_LANGUAGE) codes.pop();
    return { languages: codes.join(' ') };
  };
  return (
    <div class="box stack">
      <h2>{t.soundTracks}</h2>
      <p class="muted">{t.trackLanguagesText}</p>
      <Form method="PUT" path={`/api/channels/${channel}/languages`} prepare={prepare}>
        {tracks.map((code, i) => (
          <LanguageField
            key={i}
            name={`track${i}`}
            label={t.trackNumber(i + 1)}
            none={t.noLanguage}
            defaultValue={code === UNKNOWN_LANGUAGE ? '' : code}
          />
        ))}
        {tracks.length < TRACKS_MAX && (
          <p>
            <button type="button" class="btn" onClick={() => setTracks([...tracks, ''])}>
              <Icon name="plus" />
              {t.addTrack}
            </button>
          </p>
        )}
      </Form>
      {/* Nodes before 0.6 send no `audio_tracks`. */}
      {stored.audio_tracks && <TrackChoice channel={channel} stored={stored} />}
    </div>
  );
}

export function Settings({ channel }: { channel: string }) {
  const answer = useSettings(channel);
  if (!answer) return <CardsLoading n={2} />;
  if (!answer.ok) return <Problem why={answer} />;
  return (
    <div class="cols">
      <div class="stack wide-gap">
        <Qualities channel={channel} stored={answer.value} />
        <Tracks channel={channel} stored={answer.value} />
      </div>
      <div class="stack wide-gap">
        <Outage channel={channel} stored={answer.value} />
        <OtherSettings channel={channel} />
      </div>
    </div>
  );
}
