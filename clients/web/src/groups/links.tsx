// Invitation links.
import { useId, useState } from 'preact/hooks';
import { day } from '../app/format';
import { useLoaded } from '../app/hooks';
import { me } from '../app/session';
import { toast } from '../app/toast';
import {
  ask,
  type AudienceSettings,
  type GroupDetails,
  type Invitation,
  type ListedInvitation,
} from '../net/api';
import { CopyField, Field } from '../parts/field';
import { Form, type Values } from '../parts/form';
import { explain } from '../parts/problem';
import { Rows } from '../parts/list';
import { useSlices, type Shown } from '../parts/use_list';
import { t } from '../text';

const SEARCHED_CHANNELS_MAX = 50;

/** The user's own groups, or the site's. */
export type Base = '/api/me' | '/api/admin';

export interface GroupProps {
  base: Base;
  group: GroupDetails;
  changed: () => void;
}

interface ListProps {
  base: Base;
  links: Shown<ListedInvitation>;
  changed: () => void;
}

export function LinkList({ base, links, changed }: ListProps) {
  const revoke = async (id: string) => {
    const answer = await ask('DELETE', `${base}/invitations/${id}`);
    toast(answer.ok ? t.revoked : explain(answer));
    changed();
  };
  return (
    <Rows list={links} empty={null}>
      {(link) => (
        <li key={link.id}>
          <div class="grow">
            <strong>{t.linkUsed(link.used, link.uses)}</strong>
            <p class="muted small">
              {[link.channel, t.until(day(link.expires_ms))].filter(Boolean).join(' · ')}
            </p>
            {!link.signs_up && <p class="muted small">{t.linkNeedsAccount}</p>}
          </div>
          <button type="button" class="btn danger" onClick={() => void revoke(link.id)}>
            {t.revoke}
          </button>
        </li>
      )}
    </Rows>
  );
}

function prepare({ uses, days, channel }: Values) {
  return { uses: Number(uses), days: Number(days), channel };
}

function Count(props: { label: string; name: string; max: number; defaultValue: number }) {
  const { label, ...input } = props;
  return (
    <label class="field">
      {label}
      <input type="number" min={1} required {...input} />
    </label>
  );
}

/** The first channel that admits the group, as a whole or to its live broadcasts. */
async function findChannel(channels: string[], group: string): Promise<string | undefined> {
  if (channels.length < 2) return undefined;
  for (const name of channels.slice(0, SEARCHED_CHANNELS_MAX)) {
    const path = `/api/channels/${name}/audience`;
    const answers = await Promise.all(
      [path, `${path}/live`].map((scope) => ask<Partial<AudienceSettings>>('GET', scope)),
    );
    if (answers.some((answer) => answer.ok && answer.value.groups?.includes(group))) return name;
  }
  return undefined;
}

export function Links({ base, group, changed }: GroupProps) {
  const listId = useId();
  const links = useSlices('links', group.invitations);
  const [made, show] = useState<Invitation>();
  const channels = me.value?.channels ?? [];
  const admitting = useLoaded(() => findChannel(channels, group.id), group.id).value;
  const done = (invitation: Invitation) => {
    show(invitation);
    changed();
  };
  const revoked = () => {
    show(undefined);
    changed();
  };
  return (
    <section class="box stack">
      <h3>{t.groupLinks}</h3>
      <Form
        path={`${base}/groups/${group.id}/invitations`}
        button={t.createGroupLink}
        prepare={prepare}
        done={done}
      >
        <div class="cols">
          <Count label={t.linkUses} name="uses" max={5000} defaultValue={30} />
          <Count label={t.linkDays} name="days" max={365} defaultValue={7} />
        </div>
        <Field
          label={t.linkChannel}
          hint={t.linkChannelHint}
          name="channel"
          list={listId}
          autocapitalize="none"
          defaultValue={admitting ?? channels[0]}
        />
        <datalist id={listId}>
          {channels.map((name) => (
            <option key={name} value={name} />
          ))}
        </datalist>
      </Form>
      {made && (
        <div class="stack" role="status">
          <CopyField
            label={t.link}
            value={`${location.origin}/-/join?invitation=${made.invitation}`}
          />
          <p class="muted small">{t.shownOnce}</p>
        </div>
      )}
      <LinkList base={base} links={links} changed={revoked} />
    </section>
  );
}
