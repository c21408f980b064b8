// The page on which an owner decides who may watch: one choice, and its exception for live streams.
import { useState } from 'preact/hooks';
import { useLoaded } from '../app/hooks';
import {
  ask,
  askUnchecked,
  type AudienceSettings as Stored,
  type ChannelForm,
  type Result,
} from '../net/api';
import { CardsLoading } from '../parts/cards_loading';
import { SwitchField } from '../parts/field';
import { CustomForm, Form, type Values } from '../parts/form';
import { FormGroup } from '../parts/form_group';
import { explain, invalid, Problem } from '../parts/problem';
import { t } from '../text';
import { isSelling } from '../tiers/offer';
import { WaitingNote } from '../upgrade/note';
import { useRuleFields, type AudienceBody } from './fields';
import { AudienceSentence } from './note';
import { useReach, type Change } from './reach';
import { peopleOf, siteRule } from './sentence';
import { audiencePath, loadAudience } from './stored';

const FIELDS = ['audience', 'tier', 'password', 'groups', 'guests'];
const UNCHANGED = { ok: true, value: undefined } as const;

/** The steps of saving one of the two audiences. Each passes on that nothing was edited. */
function usePart(channel: string, first: Stored, broadcast?: 'live') {
  const [stored, store] = useState(first);
  const isLimited = broadcast !== undefined || first.private_site === true;
  const { fields, rule, read, prefix } = useRuleFields(
    channel,
    broadcast ?? 'channel',
    stored,
    isLimited,
  );
  const reach = useReach({ channel, broadcast }, stored.audience);
  const atOwnField = <T,>(answer: Result<T>): Result<T> => {
    if (answer.ok || !answer.failure?.field) return answer;
    return { ...answer, failure: { ...answer.failure, field: prefix + answer.failure.field } };
  };
  return {
    fields,
    rule,
    dialog: reach.dialog,
    read: async (edited: string[]) =>
      FIELDS.some((name) => edited.includes(prefix + name)) ? read() : UNCHANGED,
    async review(body: AudienceBody | undefined, people: string) {
      if (!body) return UNCHANGED;
      const change = await reach.review(body, people);
      return change && atOwnField(change);
    },
    async save(change: Change | undefined) {
      if (!change) return UNCHANGED;
      const answer = await askUnchecked<Stored>(
        'PUT',
        audiencePath(channel, broadcast),
        change.body,
      );
      if (answer.ok) store(answer.value);
      return atOwnField(answer);
    },
  };
}

function Audiences({
  channel,
  ofChannel,
  ofLive,
}: {
  channel: string;
  ofChannel: Stored;
  ofLive: Stored;
}) {
  const whole = usePart(channel, ofChannel);
  const live = usePart(channel, ofLive, 'live');
  const people = (wholeBody?: AudienceBody, liveBody?: AudienceBody) => {
    const rules = [siteRule(ofChannel.private_site), whole.rule(wholeBody)];
    return {
      whole: peopleOf(channel, rules),
      live: peopleOf(channel, [...rules, live.rule(liveBody)]),
    };
  };
  // The change that excludes people goes first, so that a stream is never open between the two.
  const save = async (wholeChange?: Change, liveChange?: Change) => {
    const saveWhole = () => whole.save(wholeChange);
    const saveLive = () => live.save(liveChange);
    const isWholeFirst = wholeChange?.narrows && liveChange?.widens;
    const [first, second] = isWholeFirst ? [saveWhole, saveLive] : [saveLive, saveWhole];
    const answer = await first();
    if (!answer.ok) return answer;
    const last = await second();
    if (last.ok || !answer.value) return last;
    return invalid(
      isWholeFirst ? 'live_audience' : 'audience',
      t.otherAudienceSaved(explain(last)),
    );
  };
  const send = async (_values: Values, _form: HTMLFormElement, edited: string[]) => {
    const [wholeBody, liveBody] = await Promise.all([whole.read(edited), live.read(edited)]);
    if (!wholeBody.ok) return wholeBody;
    if (!liveBody.ok) return liveBody;
    const after = people(wholeBody.value, liveBody.value);
    const wholeChange = await whole.review(wholeBody.value, after.whole);
    if (!wholeChange?.ok) return wholeChange;
    const liveChange = await live.review(liveBody.value, after.live);
    return liveChange?.ok ? save(wholeChange.value, liveChange.value) : liveChange;
  };
  const now = people();
  return (
    <div class="side">
      <CustomForm<unknown> class="box stack" send={send}>
        {whole.fields}
        <h2>{t.audienceExceptions}</h2>
        {live.fields}
        <p class="small">
          <a href={`/-/go-live/${channel}/videos`}>{t.videoExceptions}</a>
        </p>
      </CustomForm>
      <div class="stack wide-gap">
        <div aria-live="polite">
          <AudienceSentence>
            <strong>{t.streamsOpenTo(now.live)}</strong>{' '}
            {now.whole !== now.live && t.channelOpenTo(now.whole)}
          </AudienceSentence>
        </div>
        {isSelling && <PaywallPreview channel={channel} />}
      </div>
      {whole.dialog}
      {live.dialog}
    </div>
  );
}

function PaywallPreview({ channel }: { channel: string }) {
  const path = `/api/channels/${channel}/settings` as const;
  const answer = useLoaded(() => ask<ChannelForm>('GET', path), path).value;
  const isOn = answer?.ok ? answer.value.settings.paywall_preview : undefined;
  if (isOn === undefined) return null; // also at a node of 0.4
  return (
    <Form
      class="box stack"
      method="PUT"
      path={path}
      prepare={(values) => ({ paywall_preview: values.paywall_preview === 'on' })}
    >
      <h2>{t.paywall}</h2>
      <WaitingNote version="0.5" />
      <SwitchField label={t.paywallPreview} name="paywall_preview" defaultChecked={isOn === true} />
      <p class="muted small">{t.paywallPreviewHint}</p>
    </Form>
  );
}

export function AudienceSettings({ channel }: { channel: string }) {
  const load = () => Promise.all([loadAudience(channel), loadAudience(channel, 'live')]);
  const answers = useLoaded(load, channel).value;
  if (!answers) return <CardsLoading n={1} />;
  const [whole, live] = answers;
  if (!whole.ok) return <Problem why={whole} />;
  if (!live.ok) return <Problem why={live} />;
  return (
    <FormGroup>
      <Audiences channel={channel} ofChannel={whole.value} ofLive={live.value} />
    </FormGroup>
  );
}
