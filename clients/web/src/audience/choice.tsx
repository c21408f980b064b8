// The owner's choice of who may watch a channel, its next broadcasts, or one recording.
import { useId, useState } from 'preact/hooks';
import { useLoaded } from '../app/hooks';
import { toast } from '../app/toast';
import { ask, type Audience, type AudienceSettings } from '../net/api';
import { CardsLoading } from '../parts/cards';
import { PasswordField } from '../parts/field';
import { Form, type Reviewed, type Values } from '../parts/form';
import { Problem } from '../parts/problem';
import { t } from '../text';
import { groupsOf, guestNames, useInvited } from './invited';
import { useReach } from './reach';

/** `team` is stored as `invited` without guests and groups. */
type Option = Audience | 'team';

interface Props {
  channel: string;
  /** Its id, or 'live'. Without it: the whole channel. */
  broadcast?: string;
  isDraft?: boolean;
  saved?: () => void;
}

const OPTIONS: Option[] = [
  'public',
  'unlisted',
  'password',
  'users',
  'invited',
  'subscribers',
  'team',
];
const WITH_GUESTS: Option[] = ['password', 'invited', 'subscribers'];
const TIERS = [1, 2, 3];

function prepare({ tier, ...others }: Values) {
  return {
    ...others,
    ...(typeof tier === 'string' && { tier: Number(tier) }),
    ...(others.audience === 'team' && { audience: 'invited' as const, guests: [] }),
  };
}

function pathOf({ channel, broadcast }: Props) {
  const path = `/api/channels/${channel}/audience` as const;
  return broadcast === undefined ? path : (`${path}/${broadcast}` as const);
}

function optionOf(settings: AudienceSettings): Option {
  const hasNobody = settings.guests.length === 0 && groupsOf(settings).length === 0;
  return settings.audience === 'invited' && hasNobody ? 'team' : settings.audience;
}

function textsOf(broadcast: string | undefined) {
  if (broadcast === undefined) {
    return { label: t.whoMayWatch, covers: t.audienceCovers, password: t.watchPassword };
  }
  const password = t.broadcastPassword;
  return broadcast === 'live'
    ? { label: t.liveAudience, covers: t.liveAudienceCovers, password }
    : { label: t.whoMayWatch, covers: t.recordingAudienceCovers, password };
}

function Choice({ stored, ...props }: Props & { stored: AudienceSettings }) {
  const id = useId();
  const [audience, choose] = useState(optionOf(stored));
  const texts = textsOf(props.broadcast);
  const [saved, save] = useState(stored);
  const hasGuests = WITH_GUESTS.includes(audience);
  const invited = useInvited(props.channel, saved);
  const reach = useReach(props, saved.audience);
  const review = async (body: Record<string, unknown>): Promise<Reviewed> => {
    const kind = t.audiences[audience] ?? audience;
    if (!hasGuests) return reach.review(body, kind);
    const people = await invited.read();
    if (!people.ok) return people;
    const guests = guestNames(people.value.guests, saved.guests);
    const result = [kind, ...invited.groupNames, ...guests].join(' · ');
    const chosen = await reach.review({ ...body, ...people.value }, result);
    return chosen?.ok ? { ok: true, value: { ...people.value, ...chosen.value } } : chosen;
  };
  const done = (answer: AudienceSettings) => {
    save(answer);
    toast(t.saved);
    props.saved?.();
  };
  return (
    <Form
      method="PUT"
      path={pathOf(props)}
      fixed={{ ...(props.isDraft && { publish: true }) }}
      prepare={prepare}
      button={t.save}
      done={done}
      review={review}
    >
      <div class="field">
        <label for={id}>{texts.label}</label>
        <select
          id={id}
          name="audience"
          value={audience}
          onChange={(e) => choose(e.currentTarget.value as Option)}
        >
          {OPTIONS.map((name) => (
            <option key={name} value={name}>
              {t.audiences[name]}
            </option>
          ))}
        </select>
        <span class="muted small">{texts.covers}</span>
      </div>
      {audience === 'password' && (
        <PasswordField
          label={texts.password}
          hint={saved.has_password ? t.watchPasswordStays : undefined}
          name="password"
          autocomplete="off"
          required={!saved.has_password}
        />
      )}
      {audience === 'subscribers' && (
        <div class="field">
          <label for={`${id}-tier`}>{t.lowestTier}</label>
          <select id={`${id}-tier`} name="tier">
            {TIERS.map((tier) => (
              <option key={tier} selected={tier === saved.tier}>
                {tier}
              </option>
            ))}
          </select>
        </div>
      )}
      {hasGuests && invited.fields}
      {reach.dialog}
    </Form>
  );
}

export function AudienceChoice(props: Props) {
  const path = pathOf(props);
  const answer = useLoaded(() => ask<AudienceSettings>('GET', path), path).value;
  if (!answer) return <CardsLoading n={1} />;
  return answer.ok ? <Choice {...props} stored={answer.value} /> : <Problem why={answer} />;
}
